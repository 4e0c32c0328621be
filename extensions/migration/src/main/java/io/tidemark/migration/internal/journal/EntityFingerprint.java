package io.tidemark.migration.internal.journal;

import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import java.util.Optional;

/**
 * A small summary of an entity's stored data that changes with each write or deletion. A journal
 * migration compares it with an earlier fingerprint to find the entities that must be copied again,
 * without reading their events.
 *
 * @param highestSequenceNr the highest sequence number
 * @param eventCount the number of undeleted events, or {@link #UNKNOWN}
 * @param hash a hash of other signs of change, such as the database's row versions
 * @param snapshotAndStateHash a hash of the sequence numbers and timestamps of the latest snapshot
 *     and the durable state. A snapshot could be saved after the fingerprint was taken, be copied,
 *     and then be deleted from the source, so that the next fingerprint shows no change. The
 *     migration detects this by comparing what it has read with this hash. It is {@link #UNKNOWN}
 *     for journals in which every deletion yields a new fingerprint
 */
public record EntityFingerprint(
    long highestSequenceNr, long eventCount, long hash, long snapshotAndStateHash) {
  public static final long UNKNOWN = -1;

  /** The fingerprint of an entity that has no stored data. */
  public static final EntityFingerprint NONE =
      new EntityFingerprint(
          /* highestSequenceNr= */ 0,
          /* eventCount= */ 0,
          /* hash= */ 0,
          /* snapshotAndStateHash= */ 0);

  /**
   * Returns a copy that includes a snapshot's sequence number or a state's revision, and its
   * timestamp.
   */
  public EntityFingerprint withSnapshotOrState(long sequenceNrOrRevision, long timestamp) {
    return new EntityFingerprint(
        highestSequenceNr,
        eventCount,
        hash,
        snapshotAndStateHash + mix(mix(sequenceNrOrRevision) + timestamp));
  }

  /** Returns a copy that includes a hash of the database's row versions. */
  public EntityFingerprint withRowVersions(long rowVersionHash) {
    return new EntityFingerprint(
        highestSequenceNr, eventCount, mix(hash) + rowVersionHash, snapshotAndStateHash);
  }

  /**
   * Returns whether the fingerprint describes this snapshot and state. A snapshot or state that was
   * written after the fingerprint was taken could be deleted again without the next fingerprint
   * showing any change.
   */
  public boolean matches(Optional<Snapshot> snapshot, Optional<State> state) {
    EntityFingerprint withSnapshot =
        snapshot.map(it -> NONE.withSnapshotOrState(it.sequenceNr(), it.timestamp())).orElse(NONE);
    return snapshotAndStateHash == UNKNOWN
        || snapshotAndStateHash
            == state
                .map(it -> withSnapshot.withSnapshotOrState(it.revision(), it.timestamp()))
                .orElse(withSnapshot)
                .snapshotAndStateHash;
  }

  /** Scrambles a value's bits, so that hashes can be combined by adding them. */
  public static long mix(long value) {
    long product = (value + 1) * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> 29);
  }
}
