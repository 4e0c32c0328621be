package io.tidemark.management.internal.monitor;

import io.tidemark.internal.metrics.LatencyHistogram;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.management.internal.status.NodeReport.Disk;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the free space and flush latency of this node's data disk for the cluster's status.
 *
 * <p>File system calls can hang on a failing disk, which is exactly when the status is needed. So
 * only one measurement runs at a time, on a background thread. If it takes more than 100 ms,
 * callers get the previous result, and after ten seconds the disk is reported as unresponsive.
 */
final class DiskProbe {
  private static final long UNRESPONSIVE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long MAX_WAIT_MS = 100;

  /**
   * Flush latency is averaged over this window, so that one slow flush does not raise a warning.
   */
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LocalStorage storage;
  private final String directory;
  private final SingleFlight<Disk> measurement;
  private volatile Disk lastResult;
  private volatile long measuringSinceNanos;
  private LatencyHistogram flushesAtWindowStart;
  private long windowStartNanos = System.nanoTime();
  private long meanFlushMs;

  DiskProbe(LocalStorage storage, Executor blockingExecutor) {
    this.storage = storage;
    this.directory = storage.directory().path().toString();
    this.flushesAtWindowStart = storage.metrics().flush();
    this.lastResult = unmeasured(/* failure= */ null);
    this.measurement =
        new SingleFlight<>(
            Duration.ofSeconds(1),
            () -> {
              measuringSinceNanos = System.nanoTime();
              return CompletableFuture.supplyAsync(() -> lastResult = measure(), blockingExecutor);
            });
  }

  /**
   * Returns a recent measurement of the disk. The stage completes promptly even if the disk hangs.
   */
  CompletionStage<Disk> get() {
    CompletableFuture<Disk> result = measurement.get();
    if (!result.isDone() && System.nanoTime() - measuringSinceNanos > UNRESPONSIVE_AFTER_NANOS) {
      return CompletableFuture.completedFuture(unmeasured("does not answer"));
    }
    return result.copy().completeOnTimeout(lastResult, MAX_WAIT_MS, TimeUnit.MILLISECONDS);
  }

  /** Measures the disk. This can block indefinitely if the disk is failing. */
  private Disk measure() {
    if (storage.directory().isRemovedOrReplaced()) {
      return unmeasured("is gone or unreadable");
    }
    try {
      FileStore store = Files.getFileStore(storage.directory().path());
      return new Disk(
          directory,
          store.getUsableSpace(),
          store.getTotalSpace(),
          storage.diskFullMessage() != null,
          updateMeanFlushMs(),
          /* failure= */ null);
    } catch (IOException e) {
      return unmeasured("cannot be read (" + e + ")");
    }
  }

  /**
   * Returns the mean flush latency in the last complete window, and starts a new window if the
   * current one has ended.
   */
  private long updateMeanFlushMs() {
    if (System.nanoTime() - windowStartNanos >= WINDOW_NANOS) {
      LatencyHistogram current = storage.metrics().flush();
      long flushes = Math.max(1, current.count() - flushesAtWindowStart.count());
      meanFlushMs =
          TimeUnit.NANOSECONDS.toMillis(
              (current.sumNanos() - flushesAtWindowStart.sumNanos()) / flushes);
      flushesAtWindowStart = current;
      windowStartNanos = System.nanoTime();
    }
    return meanFlushMs;
  }

  /**
   * Returns a result without any figures, for a disk that has failed or has not been measured yet.
   */
  private Disk unmeasured(@Nullable String failure) {
    return new Disk(
        directory,
        /* freeBytes= */ 0,
        /* sizeBytes= */ 0,
        /* full= */ false,
        /* flushMs= */ 0,
        failure);
  }
}
