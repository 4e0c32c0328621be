package io.tidemark.internal.journal.commit;

/**
 * Shows other threads how long a writer's current step on the disk has lasted. A long queue of
 * quick steps is only load, while one long step means that the disk hangs.
 */
public final class DiskOperationTimer {
  private static final long IDLE = Long.MIN_VALUE;

  private volatile long stepBeganAt = IDLE;

  void stepBegins() {
    stepBeganAt = System.nanoTime();
  }

  void idle() {
    stepBeganAt = IDLE;
  }

  /** 0 while the writer is idle. */
  public long busyNanos() {
    long began = stepBeganAt;
    return began == IDLE ? 0 : System.nanoTime() - began;
  }
}
