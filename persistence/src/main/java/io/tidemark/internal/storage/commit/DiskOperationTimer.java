package io.tidemark.internal.storage.commit;

/**
 * Measures how long the current write or flush of a journal writer thread has been running, so that
 * other threads can detect a hanging disk. It times single operations, because a long queue of fast
 * operations only means high load.
 */
public final class DiskOperationTimer {
  private static final long IDLE = Long.MIN_VALUE;

  private volatile long operationStartNanos = IDLE;

  void startOperation() {
    operationStartNanos = System.nanoTime();
  }

  void markIdle() {
    operationStartNanos = IDLE;
  }

  /** Returns how long the current operation has been running, or 0 while the writer is idle. */
  public long busyNanos() {
    long startNanos = operationStartNanos;
    return startNanos == IDLE ? 0 : System.nanoTime() - startNanos;
  }
}
