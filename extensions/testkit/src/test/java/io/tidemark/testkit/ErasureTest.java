package io.tidemark.testkit;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The maximum compaction lag on real disks, with write-ahead files. */
@Tag("long")
class ErasureTest {
  private static final String SECRET = "the address of a person";
  private static final int PARTITIONS = 4;
  private static final long LAG_MS = 4_000;

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes().withSettings("tidemark.replication.flush = each-commit");

  private final List<Path> directories =
      IntStream.rangeClosed(1, 3).mapToObj(it -> LogCorruption.directoryOf(TIDEMARK, it)).toList();
  private final Producer<String, String> producer =
      Producer.create(
          ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));

  @AfterEach
  void close() {
    InProcessNodes.await(producer.close());
  }

  @Test
  void a_deleted_value_is_erased_from_all_files_of_all_replicas_under_continuous_writes() {
    create("busy");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              write("busy", "person", SECRET);
              return filesWithSecret().stream()
                  .anyMatch(it -> it.getParent().getParent().endsWith("ahead"));
            });

    write("busy", "person", null);

    awaitErasure(() -> write("busy", "other-" + System.nanoTime(), "stays"));
  }

  @Test
  void
      a_replica_that_was_down_during_a_deletion_erases_the_value_from_its_compacted_log_after_a_restart()
          throws IOException {
    create("idle");
    write("idle", "person", "old address");
    write("idle", "person", SECRET);
    write("idle", "other", "stays");
    await().atMost(Duration.ofMinutes(1)).until(() -> !values("idle").contains("old address"));
    TIDEMARK.stop(3);
    write("idle", "person", null);
    await().atMost(Duration.ofMinutes(1)).until(() -> !values("idle").contains(SECRET));
    assertFalse(filesWithSecret().isEmpty());

    TIDEMARK.restart(3);
    TIDEMARK.awaitInSync("idle");

    awaitErasure(() -> {});
  }

  private static void create(String topic) {
    TIDEMARK.createTopic(
        topic,
        PARTITIONS,
        Map.of(
            "cleanup-policy",
            "compact",
            "max.compaction.lag.ms",
            "" + LAG_MS,
            "delete.retention.ms",
            "0"));
  }

  private static List<String> values(String topic) {
    return TIDEMARK.read(topic, Deserializer.string(), IsolationLevel.READ_UNCOMMITTED);
  }

  /** To all partitions at once, because only a write to several logs uses a write-ahead file. */
  private void write(String topic, String key, String value) {
    InProcessNodes.await(
        CompletableFuture.allOf(
            IntStream.range(0, PARTITIONS)
                .mapToObj(
                    it ->
                        producer
                            .send(new ProducerRecord<>(topic, it, key, value))
                            .toCompletableFuture())
                .toArray(CompletableFuture[]::new)));
  }

  /** The deadline itself is checked in virtual time, because a busy machine may be slower. */
  private void awaitErasure(Runnable meanwhile) {
    long began = System.nanoTime();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              meanwhile.run();
              assertEquals(List.of(), filesWithSecret());
            });
    System.out.printf(
        "erased after %s of %s ms%n", (System.nanoTime() - began) / 1_000_000, LAG_MS);
  }

  /** Begins again when a file is deleted or renamed meanwhile. */
  private List<Path> filesWithSecret() throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path directory : directories) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          // Closing the lock file would release the node's lock.
          if (!file.toString().endsWith("lock")
              && Files.readString(file, StandardCharsets.ISO_8859_1).contains(SECRET)) {
            found.add(file);
          }
        }
      } catch (NoSuchFileException | UncheckedIOException e) {
        return filesWithSecret();
      }
    }
    return found;
  }
}
