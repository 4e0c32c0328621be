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
   * @param sinceNanos when the node last went down or came back
   * @param earlierNanos the node's total downtime before that moment
   */
  private record OutageHistory(
      boolean isDown, long sinceNanos, long earlierNanos, int outageCount) {
    static OutageHistory firstOutage(long nowNanos) {
      return new OutageHistory(
          /* isDown= */ true, nowNanos, /* earlierNanos= */ 0, /* outageCount= */ 1);
    }

    long downNanos(long nowNanos) {
      return earlierNanos + (isDown ? nowNanos - sinceNanos : 0);
    }

    OutageHistory next(boolean down, long nowNanos) {
      if (down == isDown) {
        return this;
      }
      return new OutageHistory(
          down, nowNanos, downNanos(nowNanos), down ? outageCount + 1 : outageCount);
    }
  }

  private final long limitNanos;
  private final Map<Integer, OutageHistory> histories = new HashMap<>();

  NodeDowntimeTracker(long limitNanos) {
    this.limitNanos = limitNanos;
  }

  /**
   * Updates the downtimes from the brokers' fencing state. An unregistered node is remembered as
   * long as a running one, because its crash loop may continue.
   */
  void update(Map<Integer, RegisteredBroker> brokers, long nowNanos) {
    histories
        .values()
        .removeIf(
            history -> !history.isDown() && nowNanos - history.sinceNanos() >= limitNanos / 2);
    histories.replaceAll(
        (id, history) ->
            history.next(brokers.containsKey(id) && brokers.get(id).fenced(), nowNanos));
    brokers.values().stream()
        .filter(RegisteredBroker::fenced)
        .forEach(broker -> histories.putIfAbsent(broker.id(), OutageHistory.firstOutage(nowNanos)));
  }

  /**
   * Returns whether the node's accumulated downtime has reached the limit. The node must be down.
   */
  boolean isOverLimit(int node, long nowNanos) {
    return historyOfDownNode(node).downNanos(nowNanos) >= limitNanos;
  }

  /** Returns how long the node's current outage has lasted. The node must be down. */
  long currentOutageNanos(int node, long nowNanos) {
    return nowNanos - historyOfDownNode(node).sinceNanos();
  }

  /**
   * Returns whether a running node appears to be in a crash loop: at least three outages have added
   * up to the downtime limit, and it has not yet run long enough for them to be forgotten.
   */
  boolean isInCrashLoop(int node) {
    OutageHistory history = histories.get(node);
    return history != null && history.outageCount() > 2 && history.earlierNanos() >= limitNanos;
  }

  private OutageHistory historyOfDownNode(int node) {
    OutageHistory history = histories.get(node);
    if (history == null) {
      throw new IllegalStateException("node %s was not down at the last update".formatted(node));
    }
    return history;
  }
}
