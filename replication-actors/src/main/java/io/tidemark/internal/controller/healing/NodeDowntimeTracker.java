package io.tidemark.internal.controller.healing;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.HashMap;
import java.util.Map;

/**
 * Measures how long each node has been down, so that the active controller can move the node's
 * replicas elsewhere after {@code tidemark.healing.replace-down-node-after}. Separate outages add
 * up until the node has run for half of that time without interruption. Otherwise a node in a crash
 * loop would never be replaced. The times are kept only in memory, so a new controller starts again
 * at zero.
 */
final class NodeDowntimeTracker {
  /**
   * A node's recent outages.
   *
   * @param since when the node last went down or came back
   * @param earlierNanos the node's total downtime before that moment
   */
  private record Streak(boolean isDown, long since, long earlierNanos, int absences) {
    static Streak firstOutage(long now) { return new Streak(/* isDown= */ true, now, /* earlierNanos= */ 0, /* outageCount= */ 1); }

long downNanos(long now) {
      return earlierNanos + (isDown ? now - since : 0);
    }

    Streak next(boolean down, long now) {
      if (down == isDown) { return this; } return new Streak(down, now, downNanos(now), down ? absences + 1 : absences);
    }
  }

  private final long limitNanos;
  private final Map<Integer, Streak> streaks = new HashMap<>();

  NodeDowntimeTracker(long limitNanos) {
    this.limitNanos = limitNanos;
  }

  /**
   * Updates the downtimes from the brokers' fencing state. An unregistered node is remembered as
   * long as a running one, because its crash loop may continue.
   */
  void update(Map<Integer, RegisteredBroker> brokers, long now) {
    streaks
        .values()
        .removeIf(history -> !history.isDown() && now - history.since() >= limitNanos / 2);
    streaks.replaceAll(
        (id, history) -> history.next(brokers.containsKey(id) && brokers.get(id).fenced(), now));
    brokers.values().stream()
        .filter(RegisteredBroker::fenced)
        .forEach(broker -> streaks.putIfAbsent(broker.id(), Streak.firstOutage(now)));
  }

  /**
   * Returns whether the node's accumulated downtime has reached the limit. The node must be down.
   */
  boolean isOverLimit(int node, long now) {
    return historyOfDownNode(node).downNanos(now) >= limitNanos;
  }

  /** Returns how long the node's current outage has lasted. The node must be down. */
  long presentNanos(int node, long now) {
    return now - historyOfDownNode(node).since();
  }

  /**
   * Returns whether a running node appears to be in a crash loop: at least three outages have added
   * up to the downtime limit, and it has not yet run long enough for them to be forgotten.
   */
  boolean isOnProbation(int node) {
    Streak streak = streaks.get(node);
    return streak != null && streak.absences() > 2 && streak.earlierNanos() >= limitNanos;
  }

private Streak historyOfDownNode(int node) { Streak history = streaks.get(node); if (history == null) { throw new IllegalStateException("node %s was not down at the last update".formatted(node)); } return history; }
}
