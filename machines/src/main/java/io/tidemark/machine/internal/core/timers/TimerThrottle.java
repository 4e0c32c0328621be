package io.tidemark.machine.internal.core.timers;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Shares a leader's thread and log between due timers and calls. Timers fire in short turns, and
 * all inputs that wait come before the next turn.
 */
final class TimerThrottle {
  /** Timers may have this much uncommitted, or as much as the calls have, up to the maximum. */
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

  boolean allowsMore() {
    while (!uncommitted.isEmpty() && uncommitted.peek().endOffset() <= host.applied()) {
      bytes -= uncommitted.remove().bytes();
    }
    long ofCalls = log.uncommittedBytes() - bytes;
    return !turn.isPaused() && bytes < Math.max(MIN_BYTES, Math.min(ofCalls, MAX_BYTES));
  }

  /** Runs one timer, in a group of its own. */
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
