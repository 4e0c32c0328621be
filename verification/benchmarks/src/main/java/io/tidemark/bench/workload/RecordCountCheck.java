package io.tidemark.bench.workload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.client.PartitionReader;
import io.tidemark.common.Acks;
import java.util.concurrent.TimeUnit;

/**
 * The numbers of lost and duplicated records at the end of a benchmark. {@link #of} derives them by
 * comparing each partition's end offset with its number of acknowledgements, because reading
 * everything back would take too long.
 *
 * @param lost the number of acknowledged records that are missing
 * @param duplicates the number of surplus records
 */
public record RecordCountCheck(long lost, long duplicates) {
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long LOOK_MILLIS = 100;

  public static RecordCountCheck of(BenchCluster cluster, String topic, AckRecorder tally)
      throws Exception {
    long lost = 0;
    long duplicates = 0;
    long until = System.nanoTime() + SETTLE_NANOS;
    for (int partition = 0; partition < tally.partitions(); partition++) {
      PartitionReader reader = await(cluster.client().reader(topic, partition));
      long acknowledged = tally.acknowledgedOf(partition);
      long there = await(reader.latest());
      // Without acks=all the high watermark is behind what was acknowledged, for a moment.
      while (there < acknowledged && System.nanoTime() < until) {
        TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        there = await(reader.latest());
      }
      reader.stop();
      lost += Math.max(0, acknowledged - there);
      duplicates += Math.max(0, there - acknowledged - tally.transactions());
    }
    return new RecordCountCheck(lost, Math.max(0, duplicates - tally.failed()));
  }

  /** Reports the counts. Lost or duplicated records fail the run only with {@code acks=all}. */
  public void addTo(RunResults figures, Acks acks, AckRecorder tally) {
    figures
        .add("failed", "failed", tally.failed(), 0)
        .add("lost", "lost", lost, 0)
        .add("duplicates", "duplicates", duplicates, 0)
        .faultIf(tally.failed() > 0, tally.failed() + " failed, first: " + tally.firstFailure())
        .faultIf(acks == Acks.ALL && lost > 0, lost + " acknowledged records are lost")
        .faultIf(acks == Acks.ALL && duplicates > 0, duplicates + " records are there twice");
  }
}
