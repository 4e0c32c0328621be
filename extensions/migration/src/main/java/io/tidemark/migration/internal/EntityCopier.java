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
  private static final int MAX_BATCH_EVENTS = 1_000;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final Comparator<Snapshot> BY_AGE =
      Comparator.comparingLong(Snapshot::sequenceNr).thenComparingLong(Snapshot::timestamp);

  private final StoredJournal source;
  private final StoredJournal target;
  private final StoredDataComparison comparison;
  private final boolean mayRemove;
  private final Map<String, EntityFingerprint> fingerprints;
  private final IntConsumer onEventsCopied;

  /**
   * For each entity with events left to copy, the highest sequence number written or batched so
   * far.
   */
  private final Map<String, Long> copiedUpTo = new ConcurrentHashMap<>();

  /**
   * Creates the copier for one round.
   *
   * @param mayRemove whether the target contains only copies, so that removing data from it loses
   *     nothing
   * @param fingerprints the source's entities at the start of the round
   * @param onEventsCopied receives the number of events in each batch that has been written
   */
  EntityCopier(
      RecoveryVerifier verifier,
      boolean mayRemove,
      Map<String, EntityFingerprint> fingerprints,
      IntConsumer onEventsCopied) {
    this.source = verifier.source();
    this.target = verifier.target();
    this.comparison = verifier.comparison();
    this.onEventsCopied = onEventsCopied;
    this.mayRemove = mayRemove;
    this.fingerprints = fingerprints;
  }

  /**
   * Copies an entity's snapshot, durable state and deletions, and notes which events are still
   * missing.
   *
   * @param targetDeletedTo the target is known to have no events up to this sequence number
   * @param onRemoval runs before the entity is removed from the target because the source's history
   *     no longer continues the copy
   */
  void prepareEntity(String persistenceId, long targetDeletedTo, Runnable onRemoval) {
    long sourceSequenceNr = sourceSequenceNrOf(persistenceId);
    long targetSequenceNr = target.readHighestSequenceNr(persistenceId);
    Optional<State> sourceState = source.readState(persistenceId);
    Optional<State> targetState = target.readState(persistenceId);
    boolean continuesEvents = continuesEvents(persistenceId, targetSequenceNr);
    if (!continuesEvents || !continuesState(persistenceId, sourceState, targetState)) {
      if (!mayRemove) {
        throw MigrationErrors.entityMismatch(
            persistenceId, "the target has other or newer data than the source");
      }
      if (continuesEvents
          && targetSequenceNr > 0
          && target.characteristics().contains(StoredJournal.Characteristic.GLOBAL_ORDER)) {
        throw MigrationErrors.entityMismatch(
            persistenceId,
            "its durable state was erased, and a new copy would change the order of its events");
      }
      onRemoval.run();
      target.removeEntity(persistenceId);
      targetSequenceNr = 0;
      targetState = Optional.empty();
    }
    if (!comparison.isSameState(persistenceId, sourceState, targetState)) {
      target.saveState(persistenceId, sourceState.orElseThrow());
    }
    copySnapshot(persistenceId);
    long sourceDeletedTo = source.readDeletedTo(persistenceId, sourceSequenceNr);
    if (sourceDeletedTo > Math.min(targetDeletedTo, targetSequenceNr)) {
      target.deleteEventsTo(persistenceId, sourceDeletedTo);
    }
    if (Math.max(targetSequenceNr, sourceDeletedTo) < sourceSequenceNr) {
      copiedUpTo.put(persistenceId, Math.max(targetSequenceNr, sourceDeletedTo));
    }
  }

  /**
   * Returns whether the source's history continues the events that the target already has, judging
   * by the target's last event.
   */
  private boolean continuesEvents(String persistenceId, long targetSequenceNr) {
    if (targetSequenceNr == 0) {
      return true;
    }
    if (targetSequenceNr > sourceSequenceNrOf(persistenceId)) {
      return false;
    }
    Optional<EntityEvent> sourceEvent =
        source.readEvents(persistenceId, targetSequenceNr, targetSequenceNr).first();
    if (sourceEvent.isEmpty()) {
      // The source has deleted this event, so there is nothing to compare.
      return true;
    }
    Optional<EntityEvent> targetEvent =
        target.readEvents(persistenceId, targetSequenceNr, targetSequenceNr).first();
    return targetEvent.isPresent() && comparison.isSameEvent(sourceEvent.get(), targetEvent.get());
  }

  /**
   * Returns whether the target's durable state is absent, equal to the source's, or older than it.
   */
  private boolean continuesState(
      String persistenceId, Optional<State> sourceState, Optional<State> targetState) {
    if (targetState.isEmpty() || comparison.isSameState(persistenceId, sourceState, targetState)) {
      return true;
    }
    return sourceState.isPresent()
        && sourceState.get().revision() > targetState.get().revision()
        && sourceState.get().timestamp() >= targetState.get().timestamp();
  }

  /**
   * Makes the source's latest snapshot the target's latest too. Throws if that would require
   * removing a snapshot that may not be a copy.
   */
  private void copySnapshot(String persistenceId) {
    Optional<Snapshot> sourceSnapshot = source.readLatestSnapshot(persistenceId);
    Optional<Snapshot> targetSnapshot = target.readLatestSnapshot(persistenceId);
    if (comparison.isSameSnapshot(persistenceId, sourceSnapshot, targetSnapshot)) {
      return;
    }
    if (targetSnapshot.isPresent() && mayRemove) {
      target.removeSnapshots(persistenceId);
    } else if (targetSnapshot.isPresent()
        && (sourceSnapshot.isEmpty()
            || BY_AGE.compare(sourceSnapshot.get(), targetSnapshot.get()) <= 0)) {
      throw MigrationErrors.entityMismatch(
          persistenceId, "the target has a snapshot that the source lacks");
    }
    sourceSnapshot.ifPresent(it -> target.saveSnapshot(persistenceId, it));
  }

  /**
   * Copies the events of all entities prepared by {@link #prepareEntity}, in the source's global
   * order.
   */
  void copyEventsInGlobalOrder() {
    Batch batch = new Batch();
    source
        .readEventsInGlobalOrder(Map.copyOf(copiedUpTo))
        .forEach(
            event -> {
              Long targetSequenceNr = copiedUpTo.get(event.persistenceId());
              if (targetSequenceNr != null
                  && targetSequenceNr < event.sequenceNr()
                  && event.sequenceNr() <= sourceSequenceNrOf(event.persistenceId())) {
                // First add any earlier events that the source's order has skipped, as when its
                // clock stepped back.
                batch.addUpTo(event.persistenceId(), event.sequenceNr() - 1);
                batch.add(event);
              }
            });
    batch.flush();
  }

  /** Copies the missing events of an entity, if {@link #prepareEntity} has prepared it. */
  void copyEvents(String persistenceId) {
    Batch batch = new Batch();
    batch.addUpTo(persistenceId, sourceSequenceNrOf(persistenceId));
    batch.flush();
  }

  /** Returns the entity's highest sequence number in the source at the start of this round. */
  private long sourceSequenceNrOf(String persistenceId) {
    return fingerprints.getOrDefault(persistenceId, EntityFingerprint.NONE).highestSequenceNr();
  }

  /** Buffers events, and appends them to the target when their count or size reaches the limit. */
  private final class Batch {

    private final List<EntityEvent> events = new ArrayList<>();
    private final Map<String, Long> previousSequenceNrs = new HashMap<>();
    private long bytes;

    /**
     * Reads the entity's missing events up to this sequence number from the source, and adds them.
     */
    void addUpTo(String persistenceId, long toSequenceNr) {
      long targetSequenceNr = copiedUpTo.getOrDefault(persistenceId, toSequenceNr);
      if (targetSequenceNr < toSequenceNr) {
        source.readEvents(persistenceId, targetSequenceNr + 1, toSequenceNr).forEach(this::add);
      }
    }

    void add(EntityEvent event) {
      previousSequenceNrs.putIfAbsent(
          event.persistenceId(), copiedUpTo.put(event.persistenceId(), event.sequenceNr()));
      events.add(event);
      bytes += event.event().payload().bytes().remaining();
      if (events.size() >= MAX_BATCH_EVENTS || bytes >= MAX_BATCH_BYTES) {
        flush();
      }
    }

    void flush() {
      if (!events.isEmpty()) {
        target.append(events, previousSequenceNrs);
        onEventsCopied.accept(events.size());
        events.clear();
        previousSequenceNrs.clear();
        bytes = 0;
      }
    }
  }
}
