package io.tidemark.management.internal.monitor;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.LocalStorage;
import io.tidemark.internal.metrics.LatencyHistogram;
import io.tidemark.management.internal.status.NodeReport.Disk;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Measures the free space and flush latency of this node's data disk for the cluster's status.
 *
 * <p>File system calls can hang on a failing disk, which is exactly when the status is needed. So
 * only one measurement runs at a time, on a background thread. If it takes more than 100 ms,
 * callers get the previous result, and after ten seconds the disk is reported as unresponsive.
 */
final class DiskProbe {
  private static final long HANGS_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long WAIT_MS = 100;

  /**
   * Flush latency is averaged over this window, so that one slow flush does not raise a warning.
   */
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LocalStorage storage;
  private final String directory;
  private final SingleFlight<Disk> measurement;
  private volatile Disk last;
  private volatile long measuringSince;
  private LatencyHistogram windowStart;
  private long windowStartedAt = System.nanoTime();
  private long flushMs;

  DiskProbe(LocalStorage storage, Executor blocking) {
    this.storage = storage;
    this.directory = storage.directory().path().toString();
    this.windowStart = storage.metrics().flush();
    this.last = unknown(/* failure= */ null);
    this.measurement =
        new SingleFlight<>(
            Duration.ofSeconds(1),
            () -> {
              measuringSince = System.nanoTime();
              return CompletableFuture.supplyAsync(() -> last = read(), blocking);
            });
  }

  /** Returns a recent measurement of the disk. The stage completes promptly even if the disk hangs. */
  CompletionStage<Disk> get() {
    CompletableFuture<Disk> answer = measurement.get();
    if (!answer.isDone() && System.nanoTime() - measuringSince > HANGS_NANOS) {
      return CompletableFuture.completedFuture(unknown("does not answer"));
    }
    return answer.copy().completeOnTimeout(last, WAIT_MS, TimeUnit.MILLISECONDS);
  }

  /** Measures the disk. This can block indefinitely if the disk is failing. */
  private Disk read() {
    if (storage.directory().isGone()) {
      return unknown("is gone or unreadable");
    }
    try {
      FileStore store = Files.getFileStore(storage.directory().path());
      return new Disk(
          directory,
          store.getUsableSpace(),
          store.getTotalSpace(),
          storage.diskFull() != null,
          flushMs(), /* failure= */ null);
    } catch (IOException e) {
      return unknown("cannot be read (" + e + ")");
    }
  }

  /** Returns the mean flush latency in the last complete window, and starts a new window if the current one has ended. */
  private long flushMs() {
    if (System.nanoTime() - windowStartedAt >= WINDOW_NANOS) {
      LatencyHistogram now = storage.metrics().flush();
      long flushes = Math.max(1, now.count() - windowStart.count());
      flushMs = TimeUnit.NANOSECONDS.toMillis((now.sumNanos() - windowStart.sumNanos()) / flushes);
      windowStart = now;
      windowStartedAt = System.nanoTime();
    }
    return flushMs;
  }

  /** Returns a result without any figures, for a disk that has failed or has not been measured yet. */
  private Disk unknown(@Nullable String failure) {
    return new Disk(directory, /* freeBytes= */ 0, /* sizeBytes= */ 0, /* full= */ false, /* flushMs= */ 0, failure);
  }
}
