package io.tidemark.migration.internal.journal;

import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The source or target of a migration between Akka Persistence journals, with blocking access to
 * its events, snapshots and durable state in serialized form.
 *
 * <p>Akka's plugin API cannot list all entities, return tags or preserve timestamps. The
 * implementations for Tidemark, JDBC and R2DBC therefore access the storage directly, and this
 * interface lets the same code copy between any two of them. Implementations are thread-safe.
 */
public interface StoredJournal {
  /**
   * A property in which journals differ, and which copying and verification must take into account.
   */
  enum Characteristic {
    /** The journal's queries order events across entities. */
    GLOBAL_ORDER,
    /** The journal keeps the timestamps of copied data instead of assigning its own. */
    KEEPS_TIMESTAMPS,
    /**
     * The journal raises an event's timestamp if necessary to exceed that of the entity's previous
     * event.
     */
    INCREASING_TIMESTAMPS,
    /** A deleted durable state keeps its revision. */
    KEEPS_DELETED_STATES
  }

  Set<Characteristic> characteristics();

  /** Returns a name that distinguishes this journal from other possible sources. */
  String name();

  /** Returns a client for the plugins through which an application reads this journal. */
  PersistencePluginClient plugins();

  /**
   * Returns a fingerprint of each entity that has a sequence number, a snapshot or a durable state.
   */
  Map<String, EntityFingerprint> readFingerprints();

  /**
   * Returns whether an edit of stored data changes {@link #readFingerprints} and {@link
   * #readEditHash}.
   */
  default boolean detectsEdits() {
    return false;
  }

  /**
   * Returns a hash that changes when an event up to this sequence number is edited in place, or a
   * constant if the journal has no such hash.
   */
  default long readEditHash(String persistenceId, long toSequenceNr) {
    return 0;
  }

  /** Returns whether anybody but this migration is known to have written the entity. */
  default boolean isWrittenByOthers(String persistenceId) {
    return false;
  }

  /**
   * Returns whether all entities in this journal, given by their IDs, are known to be copies that
   * can be overwritten without loss.
   */
  default boolean hasOnlyCopies(Set<String> persistenceIds) {
    return persistenceIds.isEmpty();
  }

  /**
   * Returns whether copying these entities into this journal could undo the application's writes or
   * deletions.
   */
  default boolean isInUse(List<String> persistenceIds) {
    return false;
  }

  /** Records that the migration has finished, if this journal supports such a marker. */
  default void markMigrationFinished(boolean hasAllEntities) {}

  /** Returns whether the journal contains a marker written by {@link #markMigrationFinished}. */
  default boolean isMigrationFinished() {
    return false;
  }

  /** Makes the journal reject or accept the application's writes, if it supports that. */
  default void setClosedToWrites(boolean isClosed) {}

  /**
   * Returns the entity's highest sequence number, including deleted events, or 0 if it never had an
   * event.
   */
  long readHighestSequenceNr(String persistenceId);

  /** Returns an entity's undeleted events between two inclusive sequence numbers. */
  ResultCursor<EntityEvent> readEvents(
      String persistenceId, long fromSequenceNr, long toSequenceNr);

  /**
   * Returns the sequence number up to which events are deleted, capped at {@code
   * highestSequenceNr}.
   */
  default long readDeletedTo(String persistenceId, long highestSequenceNr) {
    return readEvents(persistenceId, 1, highestSequenceNr)
        .first()
        .map(it -> it.sequenceNr() - 1)
        .orElse(highestSequenceNr);
  }

  /**
   * Returns events in the order of the journal's queries. The result need not be exact: the copier
   * ignores surplus events, and reads missing ones separately.
   *
   * @param afterSequenceNrs for each entity of interest, the sequence number after which its events
   *     are needed
   */
  ResultCursor<EntityEvent> readEventsInGlobalOrder(Map<String, Long> afterSequenceNrs);

  Optional<Snapshot> readLatestSnapshot(String persistenceId);

  /** Returns whether the journal can store a durable state for this entity. */
  boolean canStoreStateOf(String persistenceId);

  /**
   * Reads the entity's durable state. A deleted state has no value, and some journals do not return
   * it at all.
   */
  Optional<State> readState(String persistenceId);

  /**
   * Stores events in the given order. A failure leaves each entity with a prefix of its events.
   *
   * @param previousSequenceNrs each entity's highest sequence number before this call
   */
  void append(List<EntityEvent> events, Map<String, Long> previousSequenceNrs);

  /**
   * Deletes the events up to a sequence number, and raises the entity's highest sequence number to
   * that value if it is lower.
   */
  void deleteEventsTo(String persistenceId, long toSequenceNr);

  void saveSnapshot(String persistenceId, Snapshot snapshot);

  /** Replaces the entity's durable state, keeping the given revision and timestamp. */
  void saveState(String persistenceId, State state);

  /** Removes all snapshots of an entity. Allowed only if {@link #hasOnlyCopies}. */
  void removeSnapshots(String persistenceId);

  /**
   * Removes an entity, including its highest sequence number. Allowed only if {@link
   * #hasOnlyCopies}.
   */
  void removeEntity(String persistenceId);

  /**
   * Closes the journal's database connections, if it has any. A later operation opens new
   * connections.
   */
  default void disconnect() {}
}
