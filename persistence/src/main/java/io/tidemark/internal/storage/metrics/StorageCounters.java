package io.tidemark.internal.storage.metrics;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.metrics.LatencyHistogram;
import io.tidemark.internal.metrics.LatencyRecorder;
import io.tidemark.internal.text.EscapingLogger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;

/**
 * Counts the local journal's batched writes (group commits), flushes, recoveries and segment files
 * since the storage was opened, for the node's metrics. It also forwards each measurement to the
 * {@link StorageMetrics} listener that the application has configured.
 */
public final class StorageCounters implements StorageMetrics {
  private static final Logger LOG = EscapingLogger.of(StorageCounters.class);

  /**
   * All statistics at one moment. A commit that happens meanwhile may be counted partly.
   *
   * @param commits number of group commits
   * @param entries number of entries in them
   * @param bytes size of these entries
   * @param flush durations of the flushes
   * @param recoveries number of logs that were opened
   * @param recoveryNanos total time for opening them
   * @param recoveryBytes bytes that were read and checked for it
   * @param segments number of segments of open logs
   */
  public record Snapshot(
      long commits,
      long entries,
      long bytes,
      LatencyHistogram flush,
      long recoveries,
      long recoveryNanos,
      long recoveryBytes,
      long segments) {

    /** Returns the average number of entries per commit, or 0 before the first commit. */
    public double entriesPerCommit() {
      return commits == 0 ? 0 : (double) entries / commits;
    }
  }

  private final LongAdder commits = new LongAdder();
  private final LongAdder entries = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final LatencyRecorder flushes = new LatencyRecorder();
  private final LongAdder recoveries = new LongAdder();
  private final LongAdder recoveryNanos = new LongAdder();
  private final LongAdder recoveryBytes = new LongAdder();
  private final LongAdder segments = new LongAdder();
  private volatile StorageMetrics listener;

  public StorageCounters(StorageMetrics listener) {
    this.listener = listener;
  }

  @Override
  public void committed(int entries, long bytes, long flushNanos) {
    commits.increment();
    this.entries.add(entries);
    this.bytes.add(bytes);
    if (flushNanos > 0) {
      flushes.record(flushNanos);
    }
    notifyListener(() -> listener.committed(entries, bytes, flushNanos));
  }

  @Override
  public void recovered(String persistenceId, long nanos, long bytesScanned) {
    recoveries.increment();
    recoveryNanos.add(nanos);
    recoveryBytes.add(bytesScanned);
    notifyListener(() -> listener.recovered(persistenceId, nanos, bytesScanned));
  }

  @Override
  public void segments(int delta) {
    segments.add(delta);
    notifyListener(() -> listener.segments(delta));
  }

  /**
   * Calls the application's listener. A listener that throws is disabled, because its failure must
   * not fail a write.
   */
  private void notifyListener(Runnable call) {
    try {
      call.run();
    } catch (Throwable e) {
      LOG.error(
          "Storage metrics listener {} failed and receives no more events; the storage continues",
          listener.getClass().getName(),
          e);
      listener = NONE;
    }
  }

  public Snapshot snapshot() {
    return new Snapshot(
        commits.sum(),
        entries.sum(),
        bytes.sum(),
        flushes.snapshot(),
        recoveries.sum(),
        recoveryNanos.sum(),
        recoveryBytes.sum(),
        segments.sum());
  }
}
