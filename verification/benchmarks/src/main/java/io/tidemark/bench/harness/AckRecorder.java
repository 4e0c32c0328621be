package io.tidemark.bench.harness;

import io.tidemark.client.TransactionResult;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Counts a benchmark's acknowledged and failed operations, and records their latencies. Client
 * callbacks write to it, while {@link MeasurementWindow} reads it to compute throughput and
 * percentiles. This class is thread-safe.
 */
public class AckRecorder {
  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int DIGITS = 3;

  private final LongAdder transactions = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicReference<String> firstFailure = new AtomicReference<>();
  private final Recorder latencies = new Recorder(LONGEST_NANOS, DIGITS);
  private final AtomicLongArray byPartition;

  public AckRecorder(int partitions) {
    this.byPartition = new AtomicLongArray(partitions);
  }

  public int partitions() {
    return byPartition.length();
  }

  /**
   * @param number identifies the record; its partition is this number modulo the partition count
   * @param since the {@link System#nanoTime} from which the latency counts
   */
  public void acknowledged(long number, long since, long now) {
    byPartition.incrementAndGet((int) (number % byPartition.length()));
    latencies.recordValue(Math.min(Math.max(0, now - since), LONGEST_NANOS));
  }

  /**
   * Counts a consumed record, without a latency. Calls for one partition must not be concurrent.
   */
  public void read(int partition) {
    byPartition.setRelease(partition, byPartition.getPlain(partition) + 1);
  }

  public void ended(TransactionResult result) {
    transactions.increment();
    if (!(result instanceof TransactionResult.Committed)) {
      failed(result.toString());
    }
  }

  /**
   * Returns the number of finished transactions. Each may have left a marker in every partition.
   */
  public long transactions() {
    return transactions.sum();
  }

  public void failed(String reason) {
    failed.increment();
    firstFailure.compareAndSet(null, reason);
  }

  public long acknowledged() {
    return IntStream.range(0, partitions()).mapToLong(byPartition::get).sum();
  }

  public long acknowledgedOf(int partition) {
    return byPartition.get(partition);
  }

  public long failed() {
    return failed.sum();
  }

  /** Returns the reason for the first failure, or null if nothing has failed. */
  public String firstFailure() {
    return firstFailure.get();
  }

  /** The latencies since it was asked last, in nanoseconds. */
  public Histogram takeLatencies() {
    return latencies.getIntervalHistogram();
  }
}
