package io.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import io.tidemark.common.ErrorCode;
import io.tidemark.serialization.Serializer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientFrameTest {

  @Test
  void a_record_too_large_for_the_client_transport_is_rejected_at_once() {

    String smallFrames = "tidemark.max-frame-size = 256 KiB";
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(smallFrames));
    try {
      FakeBroker broker = new FakeBroker(kit.system(), 1);
      broker.maxBatchBytes = 1 << 20;
      Producer<String, String> producer =
          Producer.create(
              ProducerSettings.create(
                  broker.client(kit.system()), Serializer.string(), Serializer.string()));

      CompletableFuture<?> sent =
          producer.send(new ProducerRecord<>("orders", "x".repeat(600_000))).toCompletableFuture();

      ExecutionException rejection =
          assertThrows(ExecutionException.class, () -> sent.get(30, TimeUnit.SECONDS));
      ProducerException failure = assertInstanceOf(ProducerException.class, rejection.getCause());
      assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failure.error());
      assertTrue(failure.getMessage().contains("tidemark.max-frame-size"), failure.getMessage());
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void a_client_can_send_a_batch_of_1_mib_with_akkas_default_frame_size() {
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(""));
    List<String> brokers = List.of("127.0.0.1:1");
    try {
      assertTrue(TidemarkClient.connect(kit.system(), brokers).maxBatchBytes() > 1 << 20);
      assertTrue(TidemarkClient.connectByRemoting(kit.system(), brokers).maxBatchBytes() > 1 << 20);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
