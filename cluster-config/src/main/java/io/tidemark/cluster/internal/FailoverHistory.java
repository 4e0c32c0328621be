package io.tidemark.cluster.internal;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Records the failovers that this node has seen since it started, in which the sharded entities of
 * a failed node moved to other nodes. It keeps totals and the last 100 entries for monitoring. This
 * class is thread-safe.
 */
public final class FailoverHistory implements Extension {
  private static final AbstractExtensionId<FailoverHistory> ID =
      ExtensionIds.classic(system -> new FailoverHistory());

  /** One failover. The public type {@code Failover} describes the components. */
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

  /** Returns the history of this actor system's node, which the module {@code entities} fills. */
  public static FailoverHistory of(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Adds a failover to the totals and to the recent entries. */
  public synchronized void add(Entry failover) {
    if (recent.size() == MAX_RECENT) {
      recent.removeLast();
    }
    recent.addFirst(failover);
    count++;
    totalDowntime = totalDowntime.plus(failover.downtime());
  }

  /** Returns up to 100 of the latest failovers, newest first. */
  public synchronized List<Entry> recent() {
    return List.copyOf(recent);
  }

  /** Returns the number of failovers since the node started. */
  public synchronized long count() {
    return count;
  }

  /** Returns the sum of {@link Entry#downtime} over all failovers since the node started. */
  public synchronized Duration totalDowntime() {
    return totalDowntime;
  }
}
