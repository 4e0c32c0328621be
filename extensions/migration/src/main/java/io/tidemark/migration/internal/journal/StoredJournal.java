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
    ORDERED,
    /** The journal keeps the timestamps of copied data instead of assigning its own. */
    TIMESTAMPS,
    /**
     * The journal raises an event's timestamp if necessary to exceed that of the entity's previous
     * event.
     */
    RISING_TIMESTAMPS,
    /** A deleted durable state keeps its revision. */
    DELETED_STATES
  }

  Set<Characteristic> traits();

  /** Returns a name that distinguishes this journal from other possible sources. */
  String name();

  /** Returns a client for the plugins through which an application reads this journal. */
  PersistencePluginClient plugins();

  /**
   * Returns a fingerprint of each entity that has a sequence number, a snapshot or a durable state.
   */
  Map<String, EntityFingerprint> versions();

  /** Returns whether an edit of stored data changes {@link #versions} and {@link #stamp}. */
  default boolean showsEdits() {
    return false;
  }

  /**
   * Returns a hash that changes when an event up to this sequence number is edited in place, or a
   * constant if the journal has no such hash.
   */
  default long stamp(String id, long to) {
    return 0;
  }

  /** Returns whether anybody but this migration is known to have written the entity. */
  default boolean isForeign(String id) {
    return false;
  }

  /**
   * Returns whether all entities in this journal, given by their IDs, are known to be copies that
   * can be overwritten without loss.
   */
  default boolean hasOnlyCopies(Set<String> ids) {
    return ids.isEmpty();
  }

  /** Returns whether copying these entities into this journal could undo the application's writes or deletions. */
  default boolean isInUse(List<String> ids) {
    return false;
  }

  /** Records that the migration has finished, if this journal supports such a marker. */
  default void noteFinish(boolean hasAllEntities) {}

  /** Returns whether the journal contains a marker written by {@link #noteFinish}. */
  default boolean hasFinished() {
    return false;
  }

  /** Makes the journal reject or accept the application's writes, if it supports that. */
  default void setClosed(boolean isClosed) {}

  /** Returns the entity's highest sequence number, including deleted events, or 0 if it never had an event. */
  long highest(String id);

  /** Returns an entity's undeleted events between two inclusive sequence numbers. */
  ResultCursor<EntityEvent> events(String id, long from, long to);

  /** Returns the sequence number up to which events are deleted, capped at {@code highest}. */
  default long deletedTo(String id, long highest) {
    return events(id, 1, highest).first().map(it -> it.number() - 1).orElse(highest);
  }

  /**
   * Returns events in the order of the journal's queries. The result need not be exact: the copier
   * ignores surplus events, and reads missing ones separately.
   *
   * @param after for each entity of interest, the sequence number after which its events are needed
   */
  ResultCursor<EntityEvent> inOrder(Map<String, Long> after);

  Optional<Snapshot> latestSnapshot(String id);

  /** Returns whether the journal can store a durable state for this entity. */
  boolean storesStateOf(String id);

  /** Reads the entity's durable state. A deleted state has no value, and some journals do not return it at all. */
  Optional<State> state(String id);

  /**
   * Stores events in the given order. A failure leaves each entity with a prefix of its events.
   *
   * @param highest each entity's highest sequence number before this call
   */
  void append(List<EntityEvent> events, Map<String, Long> highest);

  /**
   * Deletes the events up to a sequence number, and raises the entity's highest sequence number to
   * that value if it is lower.
   */
  void deleteTo(String id, long number);

  void save(String id, Snapshot snapshot);

  /** Replaces the entity's durable state, keeping the given revision and timestamp. */
  void put(String id, State state);

  /** Removes all snapshots of an entity. Allowed only if {@link #hasOnlyCopies}. */
  void removeSnapshots(String id);

  /**
   * Removes an entity, including its highest sequence number. Allowed only if {@link
   * #hasOnlyCopies}.
   */
  void remove(String id);

  /** Closes the journal's database connections, if it has any. A later operation opens new connections. */
  default void disconnect() {}
}
