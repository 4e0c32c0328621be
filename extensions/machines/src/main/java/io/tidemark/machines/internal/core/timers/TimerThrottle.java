package io.tidemark.machines.internal.core.timers;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Keeps a burst of due timers from delaying client commands on a partition's leader. Timers fire in
 * short time slices, between which waiting requests are served, and they pause while too many of
 * the bytes that they wrote are uncommitted.
 */
final class TimerThrottle {
  /**
   * Timers may have this many uncommitted bytes, or as many as other commands have, up to the
   * maximum.
   */
  private static final long MIN_BYTES = 64 << 10;

  private static final long MAX_BYTES = 1 << 20;

  private record UncommittedWrite(long endOffset, long timerBytes) {}

  private final ReplicatedStateContext context;
  private final ReplicatedStateLog log;
  private final TimeSlice timeSlice;
  private final Queue<UncommittedWrite> uncommitted = new ArrayDeque<>();
  private long timerBytes;

  TimerThrottle(ReplicatedStateContext context, ReplicatedStateLog log, Runnable onResume) {
    this.context = context;
    this.log = log;
    this.timeSlice = log.newTimeSlice(onResume);
  }

  /**
   * Returns whether another timer may fire: the time slice must not be used up, and the timers'
   * uncommitted bytes must be below their limit.
   */
  boolean canFireMore() {
    while (!uncommitted.isEmpty() && uncommitted.peek().endOffset() <= context.appliedOffset()) {
      timerBytes -= uncommitted.remove().timerBytes();
    }
    long otherBytes = log.uncommittedBytes() - timerBytes;
    return !timeSlice.isPaused()
        && timerBytes < Math.max(MIN_BYTES, Math.min(otherBytes, MAX_BYTES));
  }

  /** Fires one timer, whose records form their own atomic group, and counts the bytes written. */
  void run(Runnable firing) {
    log.endGroup();
    long bytesBefore = log.uncommittedBytes();
    timeSlice.run(firing);
    log.endGroup();
    long writtenBytes = log.uncommittedBytes() - bytesBefore;
    if (writtenBytes > 0) {
      uncommitted.add(new UncommittedWrite(log.nextOffset(), writtenBytes));
      timerBytes += writtenBytes;
    }
  }
}
