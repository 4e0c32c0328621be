package io.tidemark.migration.internal.journal;

import io.tidemark.cluster.internal.journal.JournalRecord.State;
import io.tidemark.cluster.internal.journal.store.SnapshotStore.Snapshot;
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
    /** Its queries order events across entities. */
    ORDERED,
    /** It stores the timestamps that it is given. */
    TIMESTAMPS,
    /** It raises a timestamp that is not above that of the entity's previous event. */
    RISING_TIMESTAMPS,
    /** A deleted durable state keeps its revision. */
    DELETED_STATES
  }

  Set<Characteristic> traits();

  /** Returns a name that distinguishes this journal from other possible sources. */
  String name();

  /** The plugins that an application reads this journal with. */
  PersistencePluginClient plugins();

  /**
   * Returns a fingerprint of each entity that has a sequence number, a snapshot or a durable state.
   */
  Map<String, EntityFingerprint> versions();

  /** Returns whether an edit of stored data changes {@link #versions} and {@link #stamp}. */
  default boolean showsEdits() {
    return false;
  }

  /** A hash that changes when somebody edits an event up to this number. */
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

  /** Returns whether a copy of these entities could undo what the application has done here. */
  default boolean isInUse(List<String> ids) {
    return false;
  }

  /** Records that the migration has finished, if this journal supports such a marker. */
  default void noteFinish(boolean hasAllEntities) {}

  /** Returns whether it remembers a {@link #noteFinish}. */
  default boolean hasFinished() {
    return false;
  }

  /** Makes the journal reject or accept the application's writes, if it supports that. */
  default void setClosed(boolean isClosed) {}

  long highest(String id);

  /** The undeleted events between two inclusive numbers. */
  ResultCursor<EntityEvent> events(String id, long from, long to);

  /** The number before the first undeleted event, and at most the given one. */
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

  /** Returns whether the journal has a place for a durable state of this entity. */
  boolean storesStateOf(String id);

  Optional<State> state(String id);

  /**
   * Stores events in the given order. A failure leaves each entity with a prefix of its events.
   *
   * @param highest the entities' highest numbers before the call
   */
  void append(List<EntityEvent> events, Map<String, Long> highest);

  /** Deletes the events up to a number, and raises the highest number to it. */
  void deleteTo(String id, long number);

  void save(String id, Snapshot snapshot);

  void put(String id, State state);

  /** Only for a journal that {@link #hasOnlyCopies}. */
  void removeSnapshots(String id);

  /**
   * Removes an entity, including its highest sequence number. Allowed only if {@link
   * #hasOnlyCopies}.
   */
  void remove(String id);

  /** Closes connections. The next call opens new ones. */
  default void disconnect() {}
}
