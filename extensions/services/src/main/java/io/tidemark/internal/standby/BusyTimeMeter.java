package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Measures which share of the time a standby's thread spends on its inputs. A partition runs one
 * command at a time, so a thread that is always busy limits the partition's rate, however many
 * cores the node has. The share is taken over a whole window, so that a short burst does not count.
 */
final class BusyTimeMeter {
  static final long WINDOW_NANOS = SECONDS.toNanos(10);

  private boolean hasStarted;
  private long windowStartNanos;
  private long busyNanos;
  private int busyPercent;

  /** Adds the time that an input took, which began at {@code nowNanos}. */
  void record(long nowNanos, long inputNanos) {
    if (!hasStarted) {
      hasStarted = true;
      windowStartNanos = nowNanos;
    }
    long elapsedNanos = nowNanos - windowStartNanos;
    if (elapsedNanos >= WINDOW_NANOS) {
      busyPercent = (int) Math.min(100, 100 * busyNanos / elapsedNanos);
      windowStartNanos = nowNanos;
      busyNanos = 0;
    }
    busyNanos += inputNanos;
  }

  /** Returns the busy share of the last complete window, from 0 to 100, or 0 before the first. */
  int busyPercent() {
    return busyPercent;
  }
}
