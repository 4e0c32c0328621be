package io.tidemark.internal.standby;

import io.tidemark.internal.coordinator.CoordinatorRequestSender;

/**
 * Bounds one kind of a standby's work (M24). When that has had the thread for 20 ms in total, it
 * pauses until the inputs that already wait are handled. A running handler is never interrupted.
 */
public final class TimeSlice {
  public static final long NANOS = 20_000_000;

  private final CoordinatorRequestSender calls;
  private final Runnable resumed;
  private long used;
  private long beganAt;

  /**
   * @param resumed runs when the next turn is due
   */
  public TimeSlice(CoordinatorRequestSender calls, Runnable resumed) {
    this.calls = calls;
    this.resumed = resumed;
  }

  /** Measures work, which must ask {@link #isOver} before each step. */
  public void run(Runnable work) {
    boolean hasYielded = isPaused();
    beganAt = now();
    work.run();
    used += now() - beganAt;
    if (used >= NANOS && !hasYielded) {
      calls.yieldThen(
          () -> {
            used = 0;
            resumed.run();
          });
    }
  }

  /** For work of single steps, which asks before each {@link #run}. */
  public boolean isPaused() {
    return used >= NANOS;
  }

  /** The time of the input, and what the work has taken since. */
  long now() {
    return calls.now + calls.sinceInput.getAsLong();
  }

  boolean isOver(long now) {
    return used + now - beganAt >= NANOS;
  }
}
