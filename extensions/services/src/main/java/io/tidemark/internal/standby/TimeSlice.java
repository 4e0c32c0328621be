package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.coordinator.CoordinatorRequestSender;

/**
 * Keeps one kind of work, such as commands or queries, from monopolizing the actor that runs one
 * replica of a state machine or journal partition. After the work has used 20 ms in total, that
 * kind of work pauses until the messages already in the mailbox are handled (rule M24 in
 * docs/internals/modules.md). A running handler is never interrupted.
 */
public final class TimeSlice {
  public static final long DURATION_NANOS = MILLISECONDS.toNanos(20);

  private final CoordinatorRequestSender sender;
  private final Runnable onResume;
  private long usedNanos;
  private long runStartNanos;

  /**
   * Creates an unused time slice for one kind of work.
   *
   * @param onResume runs when the work may continue after a pause
   */
  public TimeSlice(CoordinatorRequestSender sender, Runnable onResume) {
    this.sender = sender;
    this.onResume = onResume;
  }

  /**
   * Runs the work and charges its duration. Work with several steps must check {@link #isExhausted}
   * before each.
   */
  public void run(Runnable work) {
    boolean hasYielded = isPaused();
    runStartNanos = nowNanos();
    work.run();
    usedNanos += nowNanos() - runStartNanos;
    if (usedNanos >= DURATION_NANOS && !hasYielded) {
      sender.yieldThen(
          () -> {
            usedNanos = 0;
            onResume.run();
          });
    }
  }

  /**
   * Returns whether the time is used up. Work with a single step checks this before each {@link
   * #run}.
   */
  public boolean isPaused() {
    return usedNanos >= DURATION_NANOS;
  }

  /** Returns the current monotonic time, including the time spent on the current input so far. */
  long nowNanos() {
    return sender.nowNanos() + sender.nanosSinceInput();
  }

  /** Returns whether the time is used up, counting the call of {@link #run} that is in progress. */
  boolean isExhausted(long nowNanos) {
    return usedNanos + nowNanos - runStartNanos >= DURATION_NANOS;
  }
}
