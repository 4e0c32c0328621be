package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.jvm.Seeds;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class AttackTest {
  @TempDir private Path dir;

  @Test
  void a_hostile_client_cannot_crash_a_node_force_a_controller_election_or_read_a_record()
      throws Exception {
    attack("secret --moves 1000");
  }

  /** Makes fewer attacks, because the ciphers are slow without the C2 compiler. */
  @Test
  @Tag("chaos-commands")
  void with_tls_a_hostile_client_cannot_crash_a_node_force_a_controller_election_or_read_a_record()
      throws Exception {
    attack("tls --moves 400 --hoarders 20");
  }

  /**
   * The first value is a cluster message, which Akka decompresses, with enough empty gzip members
   * to overflow the stack. The second claims to be an {@code Optional}, which can wrap any value.
   */
  @Test
  void a_consumer_skips_records_that_an_akka_serializer_would_decompress_or_unwrap_without_a_limit()
      throws Exception {
    byte[] gzipMembers =
        HexFormat.of().parseHex("1f8b08000000000000ff03000000000000000000".repeat(40_000));
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      ActorSystem<?> system = kit.node(1);
      TidemarkClient client = Tidemark.get(system).client();
      kit.createTopic("orders", 1);
      Producer<String, ByteBuffer> producer =
          Producer.create(
              ProducerSettings.create(client, Serializer.string(), Serializer.byteBuffer()));
      for (ByteBuffer value :
          List.of(
              valueOf(/* serializerId= */ 5, "W", gzipMembers),
              valueOf(/* serializerId= */ 16, "J", new byte[0]),
              Serializer.ofSystem(system).serialize("orders", "tea"))) {
        producer.send(new ProducerRecord<>("orders", "key", value)).toCompletableFuture().join();
      }

      var settings =
          ConsumerSettings.create(
                  client, Deserializer.string(), Deserializer.ofSystem(system, Object.class))
              .withBadRecords(ConsumerSettings.BadRecords.SKIP);
      var first =
          Consumer.plainSource(
                  settings, Subscriptions.assignmentFromEarliest(new TopicPartition("orders", 0)))
              .runWith(Sink.head(), system);

      assertEquals("tea", first.toCompletableFuture().get(60, TimeUnit.SECONDS).value());
    }
  }

  /** Returns a value in the format of {@link Serializer#ofSystem}. */
  private static ByteBuffer valueOf(int serializerId, String manifest, byte[] bytes) {
    return ByteBuffer.allocate(8 + manifest.length() + bytes.length)
        .putInt(serializerId)
        .putInt(manifest.length())
        .put(manifest.getBytes(StandardCharsets.UTF_8))
        .put(bytes)
        .flip();
  }

  private void attack(String security) throws Exception {
    // The timeouts are long, so that other tests on the same machine cause no election.
    String arguments =
        """
        chaos attack --security %s --warmup 2 --seconds 1 --partitions 3 --json --seed %s
        --node-option=-XX:+UseSerialGC --node-option=-XX:TieredStopAtLevel=1
        --node-option=-Dtidemark.controller.fetch-timeout=10s
        --node-option=-Dtidemark.controller.session-timeout=10s
        """
            .formatted(security, Seeds.ofThisRun());

    CommandLineProcess chaos = new CommandLineProcess(dir, List.of(arguments.split("\\s+")));

    assertEquals(0, chaos.awaitExit(), () -> chaos.output() + chaos.error());
    JsonNode found = chaos.json();
    assertThat(found.get("connections").intValue()).as(found::toString).isGreaterThan(3_000);
    assertThat(found.get("rejectedPayloads").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("allowedBatches").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("answeredProbes").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("warnings").intValue()).as(found::toString).isLessThan(100);
  }
}
