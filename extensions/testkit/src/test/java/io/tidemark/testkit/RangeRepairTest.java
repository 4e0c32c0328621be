package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code -Dtidemark.repair.mib=1024} runs the long form, with segments of the default size. */
@Tag("long")
@Tag("disk-faults")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class RangeRepairTest {
  private static final int MIB = Integer.getInteger("tidemark.repair.mib", 16);
  private static final int RECORD_BYTES = 16 << 10;
  private static final int RECORDS = 200;

  /** The key and value of records that give a cleaning pass something to remove. */
  private static final int REPLACED = -1;

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withSettings(
              """
              tidemark.storage.segment.max-size = %s
              tidemark.memory = 16 MiB
              """
                  .formatted(MIB < 1024 ? "256 KiB" : "64 MiB"));

  private final Map<Integer, Path> directories = new HashMap<>();
  private String topic;
  private UUID topicId;

  private void create(String name, int records) {
    create(name, records, Map.of());
  }

  private void create(String name, int records, Map<String, String> settings) {
    topic = name;
    TIDEMARK.createTopic(topic, 1, settings);
    topicId = InProcessNodes.await(TIDEMARK.client().describeTopic(topic)).topicId();
    NODES.forEach(node -> directories.put(node, LogCorruption.directoryOf(TIDEMARK, node)));
    write(0, records);
    TIDEMARK.awaitInSync(topic);
  }

  private void write(int from, int until) {
    Producer<ByteBuffer, ByteBuffer> producer =
        Producer.create(
            ProducerSettings.create(
                TIDEMARK.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
    int atOnce = until > 10_000 ? 256 : 2;
    for (int i = from; i < until; i += atOnce) {
      IntStream.range(i, Math.min(until, i + atOnce))
          .mapToObj(n -> ByteBuffer.allocate(RECORD_BYTES).putInt(0, n))
          .map(value -> producer.send(new ProducerRecord<>(topic, 0, value.slice(0, 4), value)))
          .toList()
          .forEach(InProcessNodes::await);
    }
    InProcessNodes.await(producer.close());
  }

  private Path segment(int node, int number) throws IOException {
    Path log = directories.get(node).resolve("journal").resolve(topicId + "-0%40" + node);
    List<Path> all = DamagedSegment.listFiles(log);
    return all.get(Math.floorMod(number, all.size()));
  }

  private static Path flip(Path segment) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      file.seek(70);
      int was = file.read();
      file.seek(70);
      file.write(was ^ 4);
    }
    return segment;
  }

  private static Path delete(Path segment) throws IOException {
    Files.delete(segment);
    return segment;
  }

  /** Every read of a folder fails, as that of a bad sector does. */
  private static Path makeUnreadable(Path segment) throws IOException {
    return Files.createDirectory(delete(segment));
  }

  /** Reads all records from each replica, which finds the damage, until all are whole. */
  private void assertAllBecomeWhole(int records, List<Path> damaged) throws IOException {
    int[][] next = new int[NODES.size() + 1][2];
    await()
        .atMost(TIMEOUT)
        .until(
            () -> {
              boolean all = true;
              for (int node : NODES) {
                all &= readsAll(node, next[node], records);
              }
              return all;
            });
    await().atMost(TIMEOUT).until(() -> damaged.stream().noneMatch(Files::exists));
    TIDEMARK.awaitInSync(topic);
    for (Path directory : directories.values()) {
      await().atMost(TIMEOUT).until(() -> OpenHandles.ofDeletedFilesIn(directory).isEmpty());
    }
  }

  /** {@code next} has the next offset and the next value. */
  private boolean readsAll(int node, int[] next, int records) throws Exception {
    FetchResponse response;
    do {
      CompletableFuture<FetchResponse> pendingResponse = new CompletableFuture<>();
      Node.of(TIDEMARK.node(node))
          .broker()
          .sendToReplica(
              Caller.APPLICATION,
              FetchRequest.forConsumer(new PartitionId(topicId, 0), -1, next[0], 0, 1 << 20),
              pendingResponse::complete);
      response = pendingResponse.get(10, TimeUnit.SECONDS);
      for (RecordBatch batch : RecordBatches.parse(response.records())) {
        batch.records().stream()
            .filter(it -> it.offset() >= next[0])
            .map(it -> it.value().getInt(it.value().position()))
            .filter(it -> it != REPLACED)
            .forEach(it -> assertEquals(next[1]++, it));
        next[0] = (int) batch.nextOffset();
      }
    } while (response.records().hasRemaining());
    return next[1] == records;
  }

  private void assertNoLogWasReplaced() {
    directories.values().forEach(it -> assertFalse(Files.exists(it.resolve("aside"))));
  }

  @Test
  void three_replicas_that_are_damaged_in_different_segments_repair_each_other()
      throws IOException {
    create("running", RECORDS);

    List<Path> damaged =
        List.of(
            flip(segment(1, 4)), delete(segment(1, 9)),
            makeUnreadable(segment(2, 6)), flip(segment(2, 11)),
            delete(segment(3, 0)), makeUnreadable(segment(3, 13)));

    write(RECORDS, RECORDS + 10);
    assertAllBecomeWhole(RECORDS + 10, damaged);
    assertNoLogWasReplaced();
  }

  @Test
  void three_replicas_that_all_lose_segments_while_stopped_repair_each_other_after_a_restart()
      throws IOException {
    create("stopped", RECORDS);
    NODES.forEach(TIDEMARK::stop);
    List<Path> damaged =
        List.of(delete(segment(1, 0)), makeUnreadable(segment(2, 6)), delete(segment(3, -1)));

    TIDEMARK.restart(1);
    TIDEMARK.restart(2);
    TIDEMARK.restart(3);

    assertAllBecomeWhole(RECORDS, damaged);
    write(RECORDS, RECORDS + 10);
  }

  @Test
  void three_damaged_replicas_repair_each_other_even_if_they_are_compacted_to_different_points()
      throws IOException {
    create(
        "compacted",
        RECORDS,
        Map.of("cleanup-policy", "compact", "min.cleanable.dirty.ratio", "1"));
    write(REPLACED, 0);
    write(REPLACED, 0);
    InProcessNodes.await(TIDEMARK.client().admin().compact(topic));
    write(REPLACED, 0);
    TIDEMARK.stop(3);
    InProcessNodes.await(TIDEMARK.client().admin().compact(topic));
    TIDEMARK.restart(3);
    TIDEMARK.awaitInSync(topic);

    List<Path> damaged =
        List.of(flip(segment(1, -4)), delete(segment(2, -7)), flip(segment(3, -10)));

    assertAllBecomeWhole(RECORDS, damaged);
  }

  @Test
  void repairing_a_flipped_bit_transfers_less_than_an_eighth_of_the_log() throws IOException {
    int records = MIB * ((1 << 20) / RECORD_BYTES);
    create("large", records);
    int leader = TIDEMARK.leader(topic, 0);
    long sentBefore = receivedBytes();
    long began = System.nanoTime();

    Path damaged = flip(segment(leader, MIB < 1024 ? 20 : 15));

    assertAllBecomeWhole(records, List.of(damaged));
    long sent = receivedBytes() - sentBefore;
    System.out.printf(
        "%s MiB: %s KiB of traffic, %s ms%n",
        MIB, sent >> 10, (System.nanoTime() - began) / 1_000_000);
    assertNotEquals(leader, TIDEMARK.leader(topic, 0));
    assertThat(sent).as(sent + " bytes").isGreaterThan(0).isLessThan(((long) MIB << 20) / 8);
  }

  /** The batches of repairs, and all that the nodes have appended to their logs. */
  private static long receivedBytes() {
    return NODES.stream()
            .mapToLong(node -> LocalStorage.get(TIDEMARK.node(node)).repairer().suppliedBytes())
            .sum()
        + NODES.stream()
            .mapToLong(node -> LocalStorage.get(TIDEMARK.node(node)).metrics().bytes())
            .sum();
  }
}
