package io.tidemark.machine.internal.core.timers;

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

  private record Written(long endOffset, long bytes) {}

  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final TimeSlice turn;
  private final Queue<Written> uncommitted = new ArrayDeque<>();
  private long bytes;

  TimerThrottle(ReplicatedStateContext host, ReplicatedStateLog log, Runnable nextTurn) {
    this.host = host;
    this.log = log;
    this.turn = log.newTurn(nextTurn);
  }

  /** Returns whether another timer may fire: the time slice must not be used up, and the timers' uncommitted bytes must be below their limit. */
  boolean allowsMore() {
    while (!uncommitted.isEmpty() && uncommitted.peek().endOffset() <= host.applied()) {
      bytes -= uncommitted.remove().bytes();
    }
    long otherBytes = log.uncommittedBytes() - bytes;
    return !turn.isPaused() && bytes < Math.max(MIN_BYTES, Math.min(otherBytes, MAX_BYTES));
  }

  /** Fires one timer, whose records form their own atomic group, and counts the bytes written. */
  void run(Runnable firing) {
    log.endGroup();
    long before = log.uncommittedBytes();
    turn.run(firing);
    log.endGroup();
    long written = log.uncommittedBytes() - before;
    if (written > 0) {
      uncommitted.add(new Written(log.nextOffset(), written));
      bytes += written;
    }
  }
}
