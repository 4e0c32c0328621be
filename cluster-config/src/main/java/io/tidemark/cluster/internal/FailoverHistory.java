package io.tidemark.cluster.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The fail-overs of entities that a node has seen since its start. Thread-safe. */
public final class FailoverHistory {
  /** One fail-over. {@code Failover} shows it to applications, and describes its components. */
  public record Entry(
      Instant at,
      int brokerId,
      String address,
      boolean silent,
      int controllerId,
      Duration downtime) {}

  private static final int MAX_RECENT = 100;

  private final Deque<Entry> recent = new ArrayDeque<>();
  private long count;
  private Duration totalDowntime = Duration.ZERO;

  public FailoverHistory() {}

  /** Counts it, and drops the oldest of 100. */
  public synchronized void add(Entry failover) {
    if (recent.size() == MAX_RECENT) {
      recent.removeLast();
    }
    recent.addFirst(failover);
    count++;
    totalDowntime = totalDowntime.plus(failover.downtime());
  }

  /** The last 100, the newest first. */
  public synchronized List<Entry> recent() {
    return List.copyOf(recent);
  }

  /** How many there were in all. */
  public synchronized long count() {
    return count;
  }

  /** The sum of {@link Entry#downtime} over all of them. */
  public synchronized Duration totalDowntime() {
    return totalDowntime;
  }
}
