package io.tidemark.internal.controller.healing;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.HashMap;
import java.util.Map;

/**
 * How long each node has been down. Its absences add up until it has run for half of the limit
 * without a break. So a node in a crash loop counts as lost, too.
 */
final class NodeDowntimeTracker {
  /**
   * @param since the node's last change between up and down
   * @param earlierNanos the sum of its absences before that
   */
  private record Streak(boolean isDown, long since, long earlierNanos, int absences) {
    long downNanos(long now) {
      return earlierNanos + (isDown ? now - since : 0);
    }

    Streak next(boolean down, long now) {
      return down == isDown
          ? this
          : new Streak(down, now, downNanos(now), absences + (down ? 1 : 0));
    }
  }

  private final long limitNanos;
  private final Map<Integer, Streak> streaks = new HashMap<>();

  NodeDowntimeTracker(long limitNanos) {
    this.limitNanos = limitNanos;
  }

  /** An unregistered node is kept for as long as a running one, because its loop may go on. */
  void update(Map<Integer, RegisteredBroker> brokers, long now) {
    streaks.values().removeIf(it -> !it.isDown() && now - it.since() >= limitNanos / 2);
    streaks.replaceAll(
        (id, it) -> it.next(brokers.containsKey(id) && brokers.get(id).fenced(), now));
    brokers.values().stream()
        .filter(RegisteredBroker::fenced)
        .forEach(it -> streaks.putIfAbsent(it.id(), new Streak(true, now, 0, 1)));
  }

  /** Only for a node that is down. */
  boolean isOverLimit(int node, long now) {
    return streaks.get(node).downNanos(now) >= limitNanos;
  }

  /** The length of the present absence of a node that is down. */
  long presentNanos(int node, long now) {
    return now - streaks.get(node).since();
  }

  /** Whether a running node was lost in a crash loop, and has not run for long since. */
  boolean isOnProbation(int node) {
    Streak streak = streaks.get(node);
    return streak != null && streak.absences() > 2 && streak.earlierNanos() >= limitNanos;
  }
}
