package io.tidemark.entities.internal.journal;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Tells whether this node has written an entity's events since a given moment. A recovery learns
 * the entity's highest sequence number while it looks for a snapshot, and the replay would like to
 * reuse that result. But a restarted entity's last write may then still have been in the journal
 * plugin's mailbox or serializer, and the replay would miss it.
 *
 * <p>Like an optimistic read of a {@code StampedLock}, the recovery therefore notes the count of
 * finished writes (a {@link Stamp}) before the lookup, and reuses the result only if no write has
 * been in progress since then. Entities share a fixed number of write counters, so another entity's
 * write can also invalidate a stamp, which merely costs a second read. This class is thread-safe.
 */
final class LocalWriteTracker {
  private static final int COUNTERS = 4_096;

  /**
   * The count of finished writes, taken just before a recovery reads an entity's sequence numbers.
   */
  record Stamp(LocalWriteTracker tracker, String persistenceId, long finishedWrites) {}

  private final AtomicLongArray startedCounts = new AtomicLongArray(COUNTERS);
  private final AtomicLongArray finishedCounts = new AtomicLongArray(COUNTERS);

  /** Counts a write or a deletion as running until the stage completes. */
  void track(String persistenceId, CompletionStage<?> write) {
    int counter = counterIndexOf(persistenceId);
    startedCounts.incrementAndGet(counter);
    write.whenComplete((result, failure) -> finishedCounts.incrementAndGet(counter));
  }

  /**
   * Returns the current count of finished writes, which a recovery later passes to {@link
   * #validate}.
   */
  Stamp stamp(String persistenceId) {
    return new Stamp(this, persistenceId, finishedCounts.get(counterIndexOf(persistenceId)));
  }

  /** Returns whether all of the entity's writes had finished when this tracker issued the stamp. */
  boolean validate(String persistenceId, Stamp stamp) {
    return stamp.equals(
        new Stamp(this, persistenceId, startedCounts.get(counterIndexOf(persistenceId))));
  }

  private static int counterIndexOf(String persistenceId) {
    return Math.floorMod(persistenceId.hashCode(), COUNTERS);
  }
}
