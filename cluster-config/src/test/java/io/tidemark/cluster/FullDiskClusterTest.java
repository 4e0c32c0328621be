package io.tidemark.cluster;

import static io.tidemark.cluster.NumberedRecords.await;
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
import io.tidemark.journal.Storage;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }

  @BeforeEach
  void startCluster() throws Exception {
    String[] mount = {"mount", "-t", "tmpfs", "-o", "size=160m", "tidemark-test", disk.toString()};
    assumeTrue(run(mount), "no file system can be mounted here");
    cluster = new LocalCluster(disk, Map.of("tidemark.storage.segment.max-size", "1 MiB"));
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
      run("umount", "-l", disk.toString());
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

  private void awaitRefusals() {
    cluster.awaitAssert(
        () ->
            LocalCluster.IDS.forEach(
                id -> assertNotNull(Storage.get(cluster.node(id)).diskFull(), "node " + id)));
  }

  @Test
  void deleting_records_frees_a_full_disk_and_producers_continue() throws Exception {
    for (int i = 0; i < 40; i++) {
      await(send());
    }
    fill();
    awaitRefusals();
    CompletableFuture<RecordMetadata> waiting = send();
    cluster.stop(1);
    cluster.start(1);
    PartitionReader reader = await(cluster.client().reader(TOPIC, 0));
    assertTrue(await(reader.fetch(39)).records().hasRemaining());
    assertFalse(waiting.isDone());

    assertEquals(36, await(cluster.client().admin().deleteRecords(TOPIC, 0, 36)));

    assertEquals(40, await(waiting).offset());
    cluster.awaitWhole(TOPIC);
    for (long offset = 36; offset <= 40; offset++) {
      assertTrue(await(reader.fetch(offset)).records().hasRemaining(), "offset " + offset);
    }
  }
}
