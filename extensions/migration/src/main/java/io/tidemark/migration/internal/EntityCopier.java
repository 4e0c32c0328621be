package io.tidemark.migration.internal;

import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.StoredJournal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;

/**
 * Copies events, snapshots and durable state from one journal to another during a journal
 * migration.
 *
 * <p>Because the application may still be writing to the source, the migration works in rounds,
 * each of which uses a new instance to copy what has changed. A round copies an entity's events up
 * to the sequence number that the source had when the round began.
 *
 * <p>Copying resumes after the entity's highest sequence number in the target, so an interrupted
 * migration can be restarted without a separate record of its progress.
 */
final class EntityCopier {
  private static final int BATCH_EVENTS = 1_000;
  private static final int BATCH_BYTES = 1 << 20;
  private static final Comparator<Snapshot> BY_AGE =
      Comparator.comparingLong(Snapshot::sequenceNr).thenComparingLong(Snapshot::timestamp);

  private final StoredJournal source;
  private final StoredJournal target;
  private final StoredDataComparison comparison;
  private final boolean mayRemove;
  private final Map<String, EntityFingerprint> fingerprints;
  private final IntConsumer copied;

  /**
   * For each entity with events left to copy, the highest sequence number written or batched so
   * far.
   */
  private final Map<String, Long> highest = new ConcurrentHashMap<>();

  /**
   * Creates the copier for one round.
   *
   * @param mayRemove whether the target contains only copies, so that removing data from it loses nothing
   * @param fingerprints the source's entities at the start of the round
   * @param copied receives the number of events in each batch that has been written
   */
  EntityCopier(
      RecoveryVerifier verifier,
      boolean mayRemove,
      Map<String, EntityFingerprint> fingerprints,
      IntConsumer copied) {
    this.source = verifier.source();
    this.target = verifier.target();
    this.comparison = verifier.comparison();
    this.copied = copied;
    this.mayRemove = mayRemove;
    this.fingerprints = fingerprints;
  }

  /**
   * Copies an entity's snapshot, durable state and deletions, and notes which events are still
   * missing.
   *
   * @param deletedTo the target is known to have no events up to this sequence number
   * @param onRemoval runs before the entity is removed from the target because the source's history
   *     no longer continues the copy
   */
  void begin(String id, long deletedTo, Runnable onRemoval) {
    long end = endOf(id);
    long stored = target.highest(id);
    Optional<State> state = source.state(id);
    Optional<State> oldState = target.state(id);
    boolean continuesEvents = continuesEvents(id, stored);
    if (!continuesEvents || !continuesState(id, state, oldState)) {
      if (!mayRemove) {
        throw MigrationErrors.ofEntity(id, "the target has other or newer data than the source");
      }
      if (continuesEvents
          && stored > 0
          && target.traits().contains(StoredJournal.Characteristic.ORDERED)) {
        throw MigrationErrors.ofEntity(
            id,
            "its durable state was erased, and a new copy would change the order of its events");
      }
      onRemoval.run();
      target.remove(id);
      stored = 0;
      oldState = Optional.empty();
    }
    if (!comparison.isSameState(id, state, oldState)) {
      target.put(id, state.orElseThrow());
    }
    copySnapshot(id);
    long deleted = source.deletedTo(id, end);
    if (deleted > Math.min(deletedTo, stored)) {
      target.deleteTo(id, deleted);
    }
    if (Math.max(stored, deleted) < end) {
      highest.put(id, Math.max(stored, deleted));
    }
  }

  /** Returns whether the source's history continues the events that the target already has, judging by the target's last event. */
  private boolean continuesEvents(String id, long stored) {
    if (stored == 0) { return true; }
if (stored > endOf(id)) { return false; }
Optional<EntityEvent> sourceEvent = source.events(id, stored, stored).first();
if (sourceEvent.isEmpty()) {
// The source has deleted this event, so there is nothing to compare.
return true; }
Optional<EntityEvent> targetEvent = target.events(id, stored, stored).first();
return targetEvent.isPresent() && comparison.isSameEvent(sourceEvent.get(), targetEvent.get());
  }

  /** Returns whether the target's durable state is absent, equal to the source's, or older than it. */
  private boolean continuesState(String id, Optional<State> state, Optional<State> old) {
    if (old.isEmpty() || comparison.isSameState(id, state, old)) { return true; } return state.isPresent()
            && state.get().revision() > old.get().revision()
            && state.get().timestamp() >= old.get().timestamp();
  }

  /** Makes the source's latest snapshot the target's latest too. Throws if that would require removing a snapshot that may not be a copy. */
  private void copySnapshot(String id) {
    Optional<Snapshot> wanted = source.latestSnapshot(id);
    Optional<Snapshot> old = target.latestSnapshot(id);
    if (comparison.isSameSnapshot(id, wanted, old)) {
      return;
    }
    if (old.isPresent() && mayRemove) {
      target.removeSnapshots(id);
    } else if (old.isPresent()
        && (wanted.isEmpty() || BY_AGE.compare(wanted.get(), old.get()) <= 0)) {
      throw MigrationErrors.ofEntity(id, "the target has a snapshot that the source lacks");
    }
    wanted.ifPresent(it -> target.save(id, it));
  }

  /** Copies the events of all entities prepared by {@link #begin}, in the source's global order. */
  void eventsInOrder() {
    Batch batch = new Batch();
    source
        .inOrder(Map.copyOf(highest))
        .forEach(
            event -> {
              Long stored = highest.get(event.id());
              if (stored != null
                  && stored < event.number()
                  && event.number() <= endOf(event.id())) {
                // First add any earlier events that the source's order has skipped, as when its
                // clock stepped back.
                batch.addUpTo(event.id(), event.number() - 1);
                batch.add(event);
              }
            });
    batch.flush();
  }

  /** Copies the missing events of an entity, if {@link #begin} has prepared it. */
  void events(String id) {
    Batch batch = new Batch();
    batch.addUpTo(id, endOf(id));
    batch.flush();
  }

  /** Returns the entity's highest sequence number in the source at the start of this round. */
  private long endOf(String id) {
    return fingerprints.getOrDefault(id, EntityFingerprint.NONE).highest();
  }

  /** Buffers events, and appends them to the target when their count or size reaches the limit. */
  private final class Batch {

    private final List<EntityEvent> events = new ArrayList<>();
    private final Map<String, Long> before = new HashMap<>();
    private long bytes;

    /** Reads the entity's missing events up to this sequence number from the source, and adds them. */
    void addUpTo(String id, long last) {
      long stored = highest.getOrDefault(id, last);
      if (stored < last) {
        source.events(id, stored + 1, last).forEach(this::add);
      }
    }

    void add(EntityEvent event) {
      before.putIfAbsent(event.id(), highest.put(event.id(), event.number()));
      events.add(event);
      bytes += event.event().payload().bytes().remaining();
      if (events.size() >= BATCH_EVENTS || bytes >= BATCH_BYTES) {
        flush();
      }
    }

    void flush() {
      if (!events.isEmpty()) {
        target.append(events, before);
        copied.accept(events.size());
        events.clear();
        before.clear();
        bytes = 0;
      }
    }
  }
}
