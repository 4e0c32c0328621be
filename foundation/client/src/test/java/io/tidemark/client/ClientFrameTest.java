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

/** The transport drops what is larger than a frame, and does not tell who sent it. */
class ClientFrameTest {

  @Test
  void a_record_too_large_for_the_client_transport_is_rejected_at_once() {
    // A data connection could carry the record, but its fallback to Artery could not.
    String defaultFrameSize = "akka.remote.artery.advanced.maximum-frame-size = 256 KiB";
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(defaultFrameSize));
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
      assertTrue(failure.getMessage().contains("maximum-frame-size"), failure.getMessage());
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void a_client_of_the_client_ports_does_not_depend_on_the_settings_of_artery() {
    String largeStream = "akka.remote.artery.large-message-destinations = [/user/images]";
    ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(largeStream));
    List<String> brokers = List.of("127.0.0.1:1");
    try {
      assertTrue(TidemarkClient.connect(kit.system(), brokers).maxBatchBytes() > 1 << 20);
      assertThrows(
          IllegalArgumentException.class,
          () -> TidemarkClient.connectByRemoting(kit.system(), brokers));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
