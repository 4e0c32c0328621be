package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;

/**
 * Keeps one kind of work, such as commands or queries, from monopolizing the actor that runs one
 * replica of a state machine or journal partition. After the work has used 20 ms in total, that
 * kind of work pauses until the messages already in the mailbox are handled (rule M24 in
 * docs/internals/protocol.md). A running handler is never interrupted.
 */
public final class TimeSlice {
  public static final long NANOS = MILLISECONDS.toNanos(20);

  private final CoordinatorRequestSender sender;
  private final Runnable resumed;
  private long used;
  private long beganAt;

  /**
   * Creates an unused time slice for one kind of work.
   *
   * @param resumed runs when the work may continue after a pause
   */
  public TimeSlice(CoordinatorRequestSender sender, Runnable resumed) {
    this.sender = sender;
    this.resumed = resumed;
  }

  /**
   * Runs the work and charges its duration. Work with several steps must check {@link #isOver}
   * before each.
   */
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

  /**
   * Returns whether the time is used up. Work with a single step checks this before each {@link
   * #run}.
   */
  public boolean isPaused() {
    return used >= NANOS;
  }

  /** Returns the current monotonic time, including the time spent on the current input so far. */
  long now() {
    return sender.nowNanos() + sender.nanosSinceInput();
  }

  /** Returns whether the time is used up, counting the call of {@link #run} that is in progress. */
  boolean isOver(long now) {
    return used + now - beganAt >= NANOS;
  }
}
