package io.tidemark.migration.internal.journal;

import io.tidemark.cluster.internal.journal.JournalRecord.State;
import io.tidemark.cluster.internal.journal.store.SnapshotStore.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The bytes of a journal, as the copy reads and writes them. Thread-safe. */
public interface StoredJournal {
  /** How journals differ. */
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

  /** Tells it from other sources. */
  String name();

  /** The plugins that an application reads this journal with. */
  PersistencePluginClient plugins();

  /** All entities with a sequence number, a snapshot or a durable state. */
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

  /** Returns whether these entities, which are all that it has, are known to be mere copies. */
  default boolean hasOnlyCopies(Set<String> ids) {
    return ids.isEmpty();
  }

  /** Returns whether a copy of these entities could undo what the application has done here. */
  default boolean isInUse(List<String> ids) {
    return false;
  }

  /** Remembers that the application may now work with the copies, if it can. */
  default void noteFinish(boolean hasAllEntities) {}

  /** Returns whether it remembers a {@link #noteFinish}. */
  default boolean hasFinished() {
    return false;
  }

  /** Lets the journal refuse or accept the writes of applications, if it can. */
  default void setClosed(boolean isClosed) {}

  long highest(String id);

  /** The undeleted events between two inclusive numbers. */
  ResultCursor<EntityEvent> events(String id, long from, long to);

  /** The number before the first undeleted event, and at most the given one. */
  default long deletedTo(String id, long highest) {
    return events(id, 1, highest).first().map(it -> it.number() - 1).orElse(highest);
  }

  /**
   * Events in the order of the journal's queries. The copy takes only their order on trust: it
   * ignores those that it does not need, and reads missing ones by entity.
   *
   * @param after the events of these entities after these numbers are needed
   */
  ResultCursor<EntityEvent> inOrder(Map<String, Long> after);

  Optional<Snapshot> latestSnapshot(String id);

  /** Returns whether the journal has a place for a durable state of this entity. */
  boolean storesStateOf(String id);

  Optional<State> state(String id);

  /**
   * Stores events in this order. After a failure, each entity has the first of its events.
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

  /** Removes an entity with its numbers. Only for a journal that {@link #hasOnlyCopies}. */
  void remove(String id);

  /** Closes connections. The next call opens new ones. */
  default void disconnect() {}
}
