package io.tidemark.internal.s3;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RestoreOptions;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Restores topics from a bucket that takes 200 ms for each request, and prints how the speed
 * compares with a parallel download of the same objects. It asserts only that the records are back,
 * because the speed depends on the host.
 */
@Tag("long")
class RestoreRateTest {
  private static final Duration LATENCY = Duration.ofMillis(200);
  private static final int MAX_UNACKNOWLEDGED = 64;

  /** A topic in which each partition gets {@code records} records before each backup. */
  private record Workload(String topic, int partitions, int backups, int records, int recordBytes) {
    String copy() {
      return topic + "-copy";
    }
  }

  private static final List<Workload> WORKLOADS =
      List.of(
          new Workload("warm-up", 2, 1, 40, 250_000),
          new Workload("small-objects", 2, 7, 15, 250_000),
          new Workload("large-objects", 2, 1, 800, 250_000),
          new Workload("tiny-partitions", 300, 1, 1, 10_000));

  private final Properties originalProperties = (Properties) System.getProperties().clone();

  /** Gives the node credentials, so that the SDK does not look for any elsewhere. */
  @BeforeEach
  void setCredentials() {
    System.setProperty("aws.accessKeyId", "key");
    System.setProperty("aws.secretAccessKey", "secret");
    System.setProperty("aws.disableEc2Metadata", "true");
  }

  @AfterEach
  void resetCredentials() {
    System.setProperties(originalProperties);
  }

  @Test
  void topics_of_each_size_are_restored_completely_from_a_slow_bucket() throws Exception {
    try (FakeS3 s3 = new FakeS3(null);
        TidemarkTestKit kit = startNode(s3)) {
      Map<String, List<Long>> written = new HashMap<>();
      for (Workload workload : WORKLOADS) {
        s3.latency = Duration.ZERO;
        UUID topicId =
            await(kit.client().ensureTopic(NewTopic.of(workload.topic, workload.partitions)));
        written.put(workload.copy(), writeAndBackUp(kit, workload));
        printRate(kit, s3, workload, topicId);
      }

      written.forEach(
          (copy, checksums) ->
              assertEquals(
                  checksums.stream().sorted().toList(),
                  kit
                      .read(copy, (_, value) -> checksum(value), IsolationLevel.READ_COMMITTED)
                      .stream()
                      .sorted()
                      .toList(),
                  copy));
    }
  }

  /** Downloads the topic's objects, restores the topic under a new name, and prints both times. */
  private static void printRate(TidemarkTestKit kit, FakeS3 s3, Workload workload, UUID topicId)
      throws Exception {
    try (ObjectStore store = s3.open()) {
      List<String> objects =
          store.list("", "", Integer.MAX_VALUE).stream()
              .filter(it -> it.contains(topicId.toString()))
              .toList();
      RestoreOptions options = RestoreOptions.from(s3.url()).topic(workload.topic, workload.copy());
      s3.latency = LATENCY;

      long start = System.nanoTime();
      long bytes = download(store, objects, Math.min(64, 8 * workload.partitions));
      long downloaded = System.nanoTime();
      await(kit.client().admin().backups().restore(options, _ -> {}));
      long restored = System.nanoTime();

      System.out.printf(
          Locale.ROOT,
          "%s: %d objects, %d MB, download %.1f s, restore %.1f s, ratio %.2f%n",
          workload.topic,
          objects.size(),
          bytes / 1_000_000,
          (downloaded - start) / 1e9,
          (restored - downloaded) / 1e9,
          (double) (downloaded - start) / (restored - downloaded));
    }
  }

  private static TidemarkTestKit startNode(FakeS3 s3) {
    return TidemarkTestKit.singleNode()
        .withSettings(
            """
            tidemark.memory = 1 GiB
            tidemark.replication.flush = each-commit
            tidemark.backup { url = "%s", interval = 1 day }
            """
                .formatted(s3.url()))
        .start();
  }

  /** Fills the topic with random records, and returns their checksums. */
  private static List<Long> writeAndBackUp(TidemarkTestKit kit, Workload workload) {
    Producer<String, byte[]> producer =
        Producer.create(
            ProducerSettings.create(kit.client(), Serializer.string(), Serializer.bytes()));
    Random random = new Random(1);
    List<Long> checksums = new ArrayList<>();
    Deque<CompletionStage<?>> sent = new ArrayDeque<>();
    for (int round = 1; round <= workload.backups * workload.records; round++) {
      for (int partition = 0; partition < workload.partitions; partition++) {
        byte[] value = new byte[workload.recordBytes];
        random.nextBytes(value);
        checksums.add(checksum(ByteBuffer.wrap(value)));
        sent.add(producer.send(new ProducerRecord<>(workload.topic, partition, "key", value)));
      }
      boolean isBackupDue = round % workload.records == 0;
      while (sent.size() > (isBackupDue ? 0 : MAX_UNACKNOWLEDGED)) {
        await(sent.remove());
      }
      if (isBackupDue) {
        await(kit.client().admin().backups().take(_ -> {}));
      }
    }
    await(producer.close());
    return checksums;
  }

  private static long checksum(ByteBuffer value) {
    CRC32C checksum = new CRC32C();
    checksum.update(value);
    return checksum.getValue();
  }

  /** Sends one listing request, downloads the objects without storing them, and sums the bytes. */
  private static long download(ObjectStore store, List<String> objects, int threads)
      throws Exception {
    store.list("", "", 1);
    List<Callable<Integer>> downloads =
        objects.stream()
            .<Callable<Integer>>map(it -> () -> store.get(it, 0, Integer.MAX_VALUE).remaining())
            .toList();
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      long bytes = 0;
      for (Future<Integer> download : pool.invokeAll(downloads)) {
        bytes += download.get();
      }
      return bytes;
    }
  }
}
