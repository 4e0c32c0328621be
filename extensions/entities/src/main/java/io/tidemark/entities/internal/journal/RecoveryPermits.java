package io.tidemark.entities.internal.journal;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Limits how many persistent actors recover at a time on a node, replacing Akka's handling of
 * {@code max-concurrent-recoveries} so that many entities recover faster after a failover. It
 * performs no I/O; times are monotonic nanoseconds.
 *
 * <p>A short recovery mostly waits for a partition leader to say where the entity's records end.
 * These lookups are batched by partition, and the batches stay nearly empty if only 50 recoveries
 * (Akka's default number of permits) are spread over the journal's 16 partitions. A recovery
 * therefore gives up its permit during a lookup, so that another recovery can start, and gets a
 * permit back, ahead of new recoveries, before it reads any records.
 *
 * <p>Akka's recovery timeout keeps running while a recovery waits to get its permit back. So only
 * as many additional recoveries start as have finished in the last second, which is almost none
 * when replays are long or the disk is slow.
 *
 * <p>Invariant: at most {@code max-concurrent-recoveries} recoveries read records, unless one has
 * waited 20 s to get its permit back. At most ten times as many are in progress, including those
 * that have given up their permit. Recoveries that wait for an unavailable partition do not count
 * towards these limits.
 */
final class RecoveryPermits<A> {
  private static final int MAX_EXTRA_RECOVERIES_PER_PERMIT = 9;

  /** For how long a finished recovery allows one additional recovery to start. */
  private static final long RECENT_FINISH_WINDOW_NANOS = SECONDS.toNanos(1);

  /**
   * How long a recovery waits to get its permit back before it may exceed the limit. This is below
   * Akka's default {@code recovery-event-timeout} of 30 s.
   */
  private static final long MAX_RECLAIM_NANOS = SECONDS.toNanos(20);

  private final int maxPermits;
  private final IntSupplier stalledRecoveries;
  private final Set<A> waiting = new LinkedHashSet<>();
  private final Set<A> holding = new HashSet<>();
  private final Set<A> lending = new HashSet<>();
  private final Map<A, Long> reclaimingSinceNanos = new LinkedHashMap<>();
  private final Deque<Long> recentFinishTimesNanos = new ArrayDeque<>();

  /**
   * Creates the given number of permits.
   *
   * @param stalledRecoveries returns how many recoveries wait for an unavailable partition
   */
  RecoveryPermits(int maxPermits, IntSupplier stalledRecoveries) {
    this.maxPermits = maxPermits;
    this.stalledRecoveries = stalledRecoveries;
  }

  /** Queues an entity for a permit, which it gets from a later call of {@link #grant}. */
  void request(A entity) {
    waiting.add(entity);
  }

  /** Frees the entity's permit for other recoveries while the entity waits for a lookup. */
  void lend(A entity) {
    if (holding.remove(entity)) {
      lending.add(entity);
    }
  }

  /**
   * Queues an entity to get its lent permit back, and returns whether it must now wait for {@link
   * #grant}. An entity that has not lent its permit need not wait.
   */
  boolean reclaim(A entity, long nowNanos) {
    boolean hadLent = lending.remove(entity);
    if (hadLent) {
      reclaimingSinceNanos.put(entity, nowNanos);
    }
    return hadLent;
  }

  /** Frees the permit or queue position of an entity that has recovered, failed or stopped. */
  void release(A entity, long nowNanos) {
    waiting.remove(entity);
    lending.remove(entity);
    reclaimingSinceNanos.remove(entity);
    if (holding.remove(entity)) {
      recentFinishTimesNanos.add(nowNanos);
    }
  }

  /** Returns whether any entity is waiting for a permit. */
  boolean isContended() {
    return !waiting.isEmpty() || !reclaimingSinceNanos.isEmpty();
  }

  /**
   * Assigns the free permits, and returns the entities that have received one. Entities that want a
   * lent permit back come before new recoveries.
   */
  List<A> grant(long nowNanos) {
    while (recentFinishTimesNanos.size() > (long) MAX_EXTRA_RECOVERIES_PER_PERMIT * maxPermits
        || (!recentFinishTimesNanos.isEmpty()
            && nowNanos - recentFinishTimesNanos.element() > RECENT_FINISH_WINDOW_NANOS)) {
      recentFinishTimesNanos.remove();
    }
    List<A> granted = new ArrayList<>();
    int exemptCount = isContended() ? stalledRecoveries.getAsInt() : 0;
    // Add a permit for each stalled recovery that has not lent its own, such as a durable state's,
    // so that an unavailable partition cannot use up all permits.
    long permits = (long) maxPermits + Math.max(0, exemptCount - lending.size());
    while (!reclaimingSinceNanos.isEmpty()) {
      Map.Entry<A, Long> first = reclaimingSinceNanos.entrySet().iterator().next();
      if (holding.size() >= permits && nowNanos - first.getValue() < MAX_RECLAIM_NANOS) {
        return granted;
      }
      granted.add(grantToFirstIn(reclaimingSinceNanos.keySet()));
    }
    while (!waiting.isEmpty()
        && holding.size() < permits
        && holding.size() + lending.size() - exemptCount - recentFinishTimesNanos.size()
            < maxPermits) {
      granted.add(grantToFirstIn(waiting));
    }
    return granted;
  }

  private A grantToFirstIn(Set<A> queue) {
    A first = queue.iterator().next();
    queue.remove(first);
    holding.add(first);
    return first;
  }
}
