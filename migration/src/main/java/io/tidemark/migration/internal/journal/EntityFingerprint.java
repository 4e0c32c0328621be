package io.tidemark.migration.internal.journal;

import io.tidemark.cluster.internal.journal.JournalRecord.State;
import io.tidemark.cluster.internal.journal.store.SnapshotStore.Snapshot;
import java.util.Optional;

/**
 * A summary of an entity in one journal. It changes with each write and each deletion.
 *
 * @param highest its highest sequence number
 * @param events how many are not deleted, or {@link #UNKNOWN}
 * @param hash of whatever else shows a change
 * @param marks a hash of its latest snapshot and its durable state; {@link #UNKNOWN} in a journal
 *     where no deletion brings an earlier version back
 */
public record EntityFingerprint(long highest, long events, long hash, long marks) {
  public static final long UNKNOWN = -1;
  public static final EntityFingerprint NONE = new EntityFingerprint(0, 0, 0, 0);

  /** Adds a snapshot or a state. */
  public EntityFingerprint with(long number, long timestamp) {
    return new EntityFingerprint(highest, events, hash, marks + mix(mix(number) + timestamp));
  }

  /** Adds a hash of the versions of rows. */
  public EntityFingerprint stamped(long stamp) {
    return new EntityFingerprint(highest, events, mix(hash) + stamp, marks);
  }

  /** Returns false for a snapshot or a state that came later, and may go again unnoticed. */
  public boolean has(Optional<Snapshot> snapshot, Optional<State> state) {
    EntityFingerprint found =
        snapshot.map(it -> NONE.with(it.sequenceNr(), it.timestamp())).orElse(NONE);
    return marks == UNKNOWN
        || marks == state.map(it -> found.with(it.revision(), it.timestamp())).orElse(found).marks;
  }

  public static long mix(long value) {
    long product = (value + 1) * 0x9E3779B97F4A7C15L;
    return product ^ product >>> 29;
  }
}
