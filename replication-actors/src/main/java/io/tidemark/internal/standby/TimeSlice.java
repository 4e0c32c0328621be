package io.tidemark.internal.standby;

import io.tidemark.internal.coordinator.CoordinatorRequestSender;

/**
 * Keeps one kind of work, such as commands or queries, from monopolizing the actor that runs one
 * replica of a state machine or journal partition. After the work has used 20 ms in total, that
 * kind of work pauses until the messages already in the mailbox are handled (rule M24 in
 * docs/internals/protocol.md). A running handler is never interrupted.
 */
public final class TimeSlice {
  public static final long NANOS = 20_000_000;

  private final CoordinatorRequestSender sender;
  private final Runnable resumed;
  private long used;
  private long beganAt;

  /**
   * @param resumed runs when the next turn is due
   */
  public TimeSlice(CoordinatorRequestSender sender, Runnable resumed) {
    this.sender = sender;
    this.resumed = resumed;
  }

  /** Measures work, which must ask {@link #isOver} before each step. */
  public void run(Runnable work) {
    boolean hasYielded = isPaused();
    beganAt = now();
    work.run();
    used += now() - beganAt;
    if (used >= NANOS && !hasYielded) {
      sender.yieldThen(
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
    return sender.now + sender.sinceInput.getAsLong();
  }

  boolean isOver(long now) {
    return used + now - beganAt >= NANOS;
  }
}
