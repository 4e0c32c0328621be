package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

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
  private static final long PASS_MILLIS = 5_000;

  private final KeyHistory history = new KeyHistory();
  private ProcessCluster cluster;
  private Producer<String, String> producer;
  private Table<String, String> follower;
  private RepeatingTask writer;
  private RepeatingTask passes;
  private int number;

  @Override
  public String name() {
    return "compaction";
  }

  @Override
  public void start(ProcessCluster started, OperationTimeline timeline) throws Exception {
    cluster = started;
    CheckedTopic.create(cluster, name(), Map.of("cleanup-policy", "compact"));
    producer = Producer.create(CheckedTopic.producerSettings(cluster));
    follower = Table.of(CheckedTopic.consumerSettings(cluster), name());
    writer = new RepeatingTask(name(), Duration.ofMillis(30), () -> write(timeline));
    passes =
        new RepeatingTask(
            "passes",
            Duration.ofMillis(PASS_MILLIS),
            () ->
                BlockingRequests.awaitQuietly(
                    cluster.client().admin().compact(name()).toCompletableFuture(), PASS_MILLIS));
  }

  private void write(OperationTimeline timeline) {
    int remaining = number % WRITES_PER_KEY;
    int key = number / WRITES_PER_KEY + remaining * KEY_STRIDE;
    String value = remaining == 0 && key % DELETE_EVERY == 0 ? null : String.valueOf(number);
    number++;
    long sentAt = System.nanoTime();
    Runnable acknowledged = history.sent(String.valueOf(key), value);
    producer
        .send(record(key, value))
        .whenComplete((written, failure) -> timeline.failedIf(failure))
        .thenRun(
            () -> {
              acknowledged.run();
              timeline.succeeded(key % PARTITIONS, sentAt);
            });
  }

  private ProducerRecord<String, String> record(int key, String value) {
    return new ProducerRecord<>(name(), key % PARTITIONS, String.valueOf(key), value);
  }

  /** Writes a value for the first deleted key without recording the write, so that the check must report a stale value. */
  @Override
  public void plant() throws Exception {
    await(producer.send(record(0, "planted")));
  }

  @Override
  public void stopAndCheck(ViolationLog findings) throws Exception {
    writer.stop();
    passes.stop();
    await(producer.close());
    try (Table<String, String> fresh = Table.of(CheckedTopic.consumerSettings(cluster), name())) {
      await(fresh.caughtUp());
      history.check(fresh.snapshot(), "a new table", findings);
    }
    await(follower.caughtUp());
    history.check(follower.snapshot(), "the table that followed", findings);
    follower.close();
    CheckedTopic.compareReplicas(cluster, name(), findings);
  }
}
