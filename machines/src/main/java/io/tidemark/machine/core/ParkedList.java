package io.tidemark.machine.core;

import io.tidemark.standby.StateHost;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Shows a leader's first parked timers to the operator (M19). When there is room again, others join
 * at their next failure.
 */
final class ParkedList {
  private static final int MAX_LISTED = 1_000;
  private static final long WARN_NANOS = 10_000_000_000L;

  private final StateHost host;
  private final Map<Long, Parked> byOffset = new LinkedHashMap<>();
  private String lastReason = "";
  private long warnAt = Long.MIN_VALUE;

  ParkedList(StateHost host) {
    this.host = host;
  }

  /**
   * @param timer null if its record is unreadable
   */
  void failed(Due due, TimerRecord timer, String failure) {
    String reason = "%.4000s".formatted(failure);
    // Many timers usually fail for one reason, and share its text.
    lastReason = reason.equals(lastReason) ? lastReason : reason;
    Parked before = byOffset.get(due.offset());
    long attempts = 1 + (before == null ? due.failures() : before.attempts());
    Parked shown =
        timer == null
            ? new Parked("?", "?", "?", attempts, lastReason)
            : new Parked(
                timer.id(),
                timer.timer().key(),
                timer.timer().command().type(),
                attempts,
                lastReason);
    if (before != null || byOffset.size() < MAX_LISTED) {
      byOffset.put(due.offset(), shown);
    }
    if (attempts == 1 && host.now() >= warnAt) {
      warnAt = host.now() + WARN_NANOS;
      host.warn(
          "timer '%s' of machine '%s' failed. It is parked and retried; 'tidemark timers' lists all such timers: %s"
              .formatted(shown.key(), shown.id(), reason));
    }
  }

  void remove(Due due) {
    byOffset.remove(due.offset());
  }

  /** Null without one. */
  Parked oldest() {
    return byOffset.isEmpty() ? null : byOffset.values().iterator().next();
  }

  Payload encode() {
    return Parked.encode(List.copyOf(byOffset.values()), host.maxBytes());
  }
}
