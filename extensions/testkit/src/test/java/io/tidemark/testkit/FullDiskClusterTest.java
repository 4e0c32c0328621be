package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.jvm.Mounts;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes on a small file system of their own, which is filled to its last byte. */
@Tag("long")
class FullDiskClusterTest {
  private static final String TOPIC = "orders";
  private static final int LARGE = 512 << 10;

  @TempDir private Path disk;
  private LocalCluster cluster;
  private Producer<ByteBuffer, ByteBuffer> producer;

  @BeforeEach
  void startCluster() throws Exception {
    assumeTrue(Mounts.mount(disk, 160 << 20), Mounts.WHY_SKIPPED);
    cluster =
        new LocalCluster(
            disk,
            Map.of(
                "tidemark.storage.segment.max-size",
                "1 MiB",
                "tidemark.controller.snapshot-interval",
                "4 KiB"));
    cluster.createTopic(TOPIC, 1, Map.of());
    producer =
        Producer.create(
            ProducerSettings.create(
                cluster.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
  }

  @AfterEach
  void stopCluster() throws Exception {
    if (cluster != null) {
      cluster.close();
      Mounts.unmount(disk);
    }
  }

  private CompletableFuture<RecordMetadata> send() {
    return producer
        .send(new ProducerRecord<>(TOPIC, 0, null, ByteBuffer.allocate(LARGE)))
        .toCompletableFuture();
  }

  private void fill() throws IOException {
    byte[] block = new byte[4096];
    try (OutputStream ballast =
        Files.newOutputStream(
            disk.resolve("ballast"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (true) {
        ballast.write(block);
      }
    } catch (IOException full) {
      assertTrue(full.getMessage().contains("No space left"), full.toString());
    }
  }

  /** In one step: a growing file could also take the reserves that the nodes release meanwhile. */
  private boolean shrinkToUsed() throws IOException {
    FileStore store = Files.getFileStore(disk);
    long used = store.getTotalSpace() - store.getUnallocatedSpace();
    return Mounts.resize(disk, used);
  }

  private void awaitRejections() {
    cluster.awaitAssert(
        () ->
            LocalCluster.IDS.forEach(
                id ->
                    assertNotNull(
                        LocalStorage.get(cluster.node(id)).diskFullMessage(), "node " + id)));
  }

  /**
   * Each topic needs a write of the quorum, and the ballast takes each byte that a node releases.
   */
  @Test
  void the_metadata_offset_never_decreases_while_full_disks_make_the_quorum_logs_fail()
      throws Exception {
    List<String> stepsBack = new CopyOnWriteArrayList<>();
    LocalCluster.IDS.forEach(id -> Node.of(cluster.node(id)).addObserver(watchFor(stepsBack)));
    AtomicInteger topics = new AtomicInteger();

    Awaitility.await("no node has a controller")
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(50))
        .until(
            () -> {
              fill();
              cluster
                  .client()
                  .createTopic("t".repeat(200) + topics.incrementAndGet(), 1, 1, Map.of());
              return LocalCluster.IDS.stream()
                  .noneMatch(id -> Node.of(cluster.node(id)).status().isController());
            });
    Files.delete(disk.resolve("ballast"));

    await(send());
    cluster.awaitInSync(TOPIC);
    assertEquals(List.of(), stepsBack);
  }

  private static NodeObserver watchFor(List<String> stepsBack) {
    return new NodeObserver() {
      private long last;

      @Override
      public void onMetadataChanged(MetadataImage image) {
        if (image.nextOffset() < last) {
          stepsBack.add(last + " to " + image.nextOffset());
        }
        last = image.nextOffset();
      }
    };
  }

  @Test
  void a_group_commits_on_nearly_full_disks() throws Exception {
    await(send());
    TopicPartition orders = new TopicPartition(TOPIC, 0);
    await(cluster.client().admin().setGroupOffsets("billing", Map.of(orders, 0L)));
    long leftFree = 15 << 20;
    Files.write(
        disk.resolve("ballast"),
        new byte[(int) (Files.getFileStore(disk).getUsableSpace() - leftFree)]);
    awaitRejections();

    await(cluster.client().admin().setGroupOffsets("billing", Map.of(orders, 1L)));
  }

  @Test
  void deleting_records_frees_a_full_disk_and_producers_continue() throws Exception {
    for (int i = 0; i < 40; i++) {
      await(send());
    }
    Awaitility.await("the disk is full").until(this::shrinkToUsed);
    awaitRejections();
    CompletableFuture<RecordMetadata> waiting = send();
    cluster.stop(1);
    cluster.start(1);
    PartitionReader reader = await(cluster.client().reader(TOPIC, 0));
    assertTrue(await(reader.fetch(39)).records().hasRemaining());
    assertFalse(waiting.isDone());

    assertEquals(36, await(cluster.client().admin().deleteRecords(TOPIC, 0, 36)));

    assertEquals(40, await(waiting).offset());
    cluster.awaitInSync(TOPIC);
    for (long offset = 36; offset <= 40; offset++) {
      assertTrue(await(reader.fetch(offset)).records().hasRemaining(), "offset " + offset);
    }
  }
}
