package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicDescription;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class RetentionClusterTest {
  private static final String TOPIC = "orders";
  private static final int LARGE = 512 << 10;
  private static final long WRITTEN = 24L * LARGE;

  @TempDir private Path dir;
  private LocalCluster cluster;

  @BeforeEach
  void startCluster() {
    cluster =
        new LocalCluster(
            dir,
            Map.of(
                "tidemark.replication.retention-check-interval", "200 ms",
                "tidemark.replication.flush", "each-commit",
                "tidemark.storage.segment.max-size", "1 MiB"));
  }

  @AfterEach
  void stopCluster() {
    cluster.close();
  }

  private void writeLargeRecords() {
    Producer<ByteBuffer, ByteBuffer> producer =
        Producer.create(
            ProducerSettings.create(
                cluster.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
    List<CompletableFuture<?>> written = new ArrayList<>();
    for (int i = 0; i < WRITTEN / LARGE; i++) {
      ByteBuffer value = ByteBuffer.allocate(LARGE);
      written.add(producer.send(new ProducerRecord<>(TOPIC, 0, null, value)).toCompletableFuture());
    }
    await(CompletableFuture.allOf(written.toArray(CompletableFuture[]::new)));
  }

  private long earliest() {
    PartitionReader reader = await(cluster.client().reader(TOPIC, 0));
    long earliest = await(reader.earliest());
    reader.stop();
    return earliest;
  }

  private void assertNodesHoldLessThan(long bytes) {
    for (int id : LocalCluster.IDS) {
      assertThat(cluster.journalBytes(id))
          .as(() -> "node " + id + " has not shrunk")
          .isLessThan(bytes);
    }
  }

  private void assertReplicaStartsAt(int broker, long offset) {
    TopicDescription topic = await(cluster.client().describeTopic(TOPIC));
    assertEquals(
        offset, await(cluster.client().admin().describeReplica(topic, 0, broker)).startOffset());
  }

  @Test
  void
      retention_frees_disk_space_on_all_replicas_and_the_log_stays_usable_after_a_rolling_restart() {
    // More than a producer has in flight: a replica that restarts at the log's start can tell
    // each of its retries from a gap.
    cluster.createTopic(TOPIC, 1, Map.of("retention-bytes", String.valueOf(4 << 20)));
    writeLargeRecords();

    cluster.awaitAssert(
        () ->
            assertThat(earliest()).as(() -> "starts at " + earliest()).isGreaterThanOrEqualTo(14));
    cluster.awaitAssert(() -> assertNodesHoldLessThan(WRITTEN * 3 / 4));
    LocalCluster.IDS.forEach(
        id -> {
          cluster.stop(id);
          cluster.start(id);
          cluster.awaitInSync(TOPIC);
        });
    writeLargeRecords();

    long from = earliest();
    PartitionReader reader = await(cluster.client().reader(TOPIC, 0));
    assertThat(from).isGreaterThanOrEqualTo(14);
    assertEquals(48, await(reader.latest()));
    assertTrue(await(reader.fetch(47)).records().hasRemaining());
  }

  @Test
  void expired_and_deleted_values_leave_the_segments_and_write_ahead_files_of_all_replicas() {
    cluster.createTopic("expiring", 4, Map.of("retention-time", "1 s"));
    cluster.createTopic("trimmed", 1, Map.of());
    cluster.createTopic("dropped", 4, Map.of());
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(cluster.client(), Serializer.string(), Serializer.string()));
    List<CompletableFuture<?>> written = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      for (String topic : List.of("expiring", "trimmed", "dropped")) {
        String value = topic.equals("trimmed") && i >= 37 ? "<kept>" : "<private>";
        written.add(
            producer.send(new ProducerRecord<>(topic, "key-" + i, value)).toCompletableFuture());
      }
    }
    await(CompletableFuture.allOf(written.toArray(CompletableFuture[]::new)));

    await(cluster.client().admin().deleteRecords("trimmed", 0, 37));
    await(cluster.client().admin().deleteTopic("dropped"));

    for (int id : LocalCluster.IDS) {
      cluster.awaitAssert(() -> assertThat(contentOfFiles(id).contains("<private>")).isFalse());
    }
    PartitionReader reader = await(cluster.client().reader("trimmed", 0));
    assertThat(ISO_8859_1.decode(await(reader.fetch(37)).records()).toString())
        .contains("key-37", "<kept>")
        .doesNotContain("key-36");
  }

  /** Reads all files of a node, except for the lock, which closing the file would release. */
  private String contentOfFiles(int id) {
    StringBuilder content = new StringBuilder();
    try (Stream<Path> files = Files.walk(cluster.directoryOf(id))) {
      for (Path file :
          files.filter(it -> Files.isRegularFile(it) && !it.endsWith("lock")).toList()) {
        content.append(Files.readString(file, ISO_8859_1));
      }
    } catch (IOException | UncheckedIOException e) {
      throw new AssertionError("a file was deleted during the search", e);
    }
    return content.toString();
  }

  @Test
  void delete_records_advances_the_log_start_on_all_replicas_and_timestamp_lookups_respect_it() {
    cluster.createTopic(TOPIC, 1, Map.of());
    Instant before = Instant.now();
    writeLargeRecords();

    assertEquals(20, await(cluster.client().admin().deleteRecords(TOPIC, 0, 20)));
    cluster.awaitAssert(() -> LocalCluster.IDS.forEach(id -> assertReplicaStartsAt(id, 20)));
    cluster.awaitAssert(() -> assertNodesHoldLessThan(WRITTEN / 2));

    PartitionReader reader = await(cluster.client().reader(TOPIC, 0));
    assertEquals(OptionalLong.of(20), await(reader.firstSince(before)));
    assertEquals(OptionalLong.empty(), await(reader.firstSince(Instant.now().plusSeconds(60))));
  }
}
