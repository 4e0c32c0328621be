package io.tidemark.cluster;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The fail-overs of entities that a node has seen since its start, for metrics and dashboards.
 * There are none without the module {@code entities}. Thread-safe.
 */
public final class Failovers {
  private static final int MAX_RECENT = 100;

  private final Deque<Failover> recent = new ArrayDeque<>();
  private long count;
  private Duration totalAway = Duration.ZERO;

  Failovers() {}

  /** For Tidemark's own modules. */
  public synchronized void add(Failover failover) {
    if (recent.size() == MAX_RECENT) {
      recent.removeLast();
    }
    recent.addFirst(failover);
    count++;
    totalAway = totalAway.plus(failover.away());
  }

  /** The last 100, the newest first. */
  public synchronized List<Failover> recent() {
    return List.copyOf(recent);
  }

  /** How many there were in all. */
  public synchronized long count() {
    return count;
  }

  /** The sum of {@link Failover#away} over all of them. */
  public synchronized Duration totalAway() {
    return totalAway;
  }
}
