package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Table;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.time.Duration;
import java.util.Map;

/**
 * The chaos test's workload for compacted topics. It overwrites and deletes keys while it triggers
 * compaction, and finally checks that no key is lost, stale or back after a deletion. The check
 * uses two {@link Table} views of the topic: one that has consumed throughout the test, and a new
 * one.
 *
 * <p>Each key is written for only a few seconds, so that later writes cannot hide an error. The
 * reported latency is the time until a write is acknowledged.
 */
final class CompactionWorkload implements ChaosWorkload {
  private static final int WRITES_PER_KEY = 8;
  private static final int KEY_STRIDE = 7;
  private static final int DELETE_EVERY = 4;
  private static final long COMPACTION_INTERVAL_MS = 5_000;

  private final KeyHistory history = new KeyHistory();
  private ProcessCluster cluster;
  private Producer<String, String> producer;
  private Table<String, String> liveTable;
  private RepeatingTask writer;
  private RepeatingTask compactionTrigger;
  private int writeCount;

  @Override
  public String name() {
    return "compaction";
  }

  @Override
  public boolean needsOnlyCore() {
    return true;
  }

  @Override
  public void start(ProcessCluster startedCluster, OperationTimeline timeline) throws Exception {
    cluster = startedCluster;
    CheckedTopic.create(cluster, name(), Map.of("cleanup-policy", "compact"));
    producer = Producer.create(CheckedTopic.producerSettings(cluster));
    liveTable = Table.of(CheckedTopic.consumerSettings(cluster), name());
    writer = new RepeatingTask(name(), Duration.ofMillis(30), () -> write(timeline));
    compactionTrigger =
        new RepeatingTask(
            "passes",
            Duration.ofMillis(COMPACTION_INTERVAL_MS),
            () ->
                BlockingRequests.awaitQuietly(
                    cluster.client().admin().compact(name()).toCompletableFuture(),
                    COMPACTION_INTERVAL_MS));
  }

  private void write(OperationTimeline timeline) {
    int remaining = writeCount % WRITES_PER_KEY;
    int key = writeCount / WRITES_PER_KEY + remaining * KEY_STRIDE;
    String value = remaining == 0 && key % DELETE_EVERY == 0 ? null : String.valueOf(writeCount);
    writeCount++;
    long sentAtNanos = System.nanoTime();
    Runnable onAcknowledged = history.recordWrite(String.valueOf(key), value);
    producer
        .send(newRecord(key, value))
        .whenComplete((written, failure) -> timeline.recordFailureIfPresent(failure))
        .thenRun(
            () -> {
              onAcknowledged.run();
              timeline.recordSuccess(key % PARTITIONS, sentAtNanos);
            });
  }

  private ProducerRecord<String, String> newRecord(int key, String value) {
    return new ProducerRecord<>(name(), key % PARTITIONS, String.valueOf(key), value);
  }

  /**
   * Writes a value for the first deleted key without recording the write, so that the check must
   * report a stale value.
   */
  @Override
  public void plantViolations() throws Exception {
    await(producer.send(newRecord(0, "planted")));
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    writer.stop();
    compactionTrigger.stop();
    await(producer.close());
    try (Table<String, String> newTable =
        Table.of(CheckedTopic.consumerSettings(cluster), name())) {
      await(newTable.caughtUp());
      history.check(newTable.snapshot(), "a new table", violations);
    }
    await(liveTable.caughtUp());
    history.check(liveTable.snapshot(), "the table that followed", violations);
    liveTable.close();
    CheckedTopic.compareReplicas(cluster, name(), violations);
  }
}
