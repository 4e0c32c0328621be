package io.tidemark.entities.internal.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Produces the elements of one running {@code eventsBySlicesStartingFromSnapshots} query, which
 * emits each entity's latest snapshot in place of the events that the snapshot covers.
 *
 * <p>The query scans the journal in log order, and loads an entity's snapshot when it first meets
 * the entity. If the snapshot were emitted too late, a consumer could store an offset beyond the
 * events that the snapshot replaces, and would then get neither after a restart.
 *
 * <p>Invariant: a snapshot is emitted no later than at the entity's first record whose sequence
 * number reaches the snapshot's. A query that resumes from a stored offset therefore misses
 * nothing. It may repeat a snapshot, but never after a later event.
 */
public final class FromSnapshotsQuery<S, E> {
  private static final long PENDING = 0;
  private static final long DONE = 1;

  private final JournalStores stores;
  private final EventEnvelopeFactory envelopes;
  private final Function<S, E> transform;

  /**
   * A compact map of the entities seen so far. An entry's number is the snapshot's sequence number,
   * and its offset field holds {@link #PENDING} or {@link #DONE}.
   */
  private final StreamIndex seen = new StreamIndex(UUID.randomUUID());

  public FromSnapshotsQuery(
      JournalStores stores, EventEnvelopeFactory envelopes, Function<S, E> transform) {
    this.stores = stores;
    this.envelopes = envelopes;
    this.transform = transform;
  }

  /**
   * Returns a record's elements. Events covered by the snapshot are null, so that the indexes in
   * stored offsets stay valid. Wait for the result before calling this method again.
   */
  public CompletionStage<List<Function<Offset, EventEnvelope<E>>>> of(ScanResult found) {
    ScannedRecord entry = found.requireRecord();
    StreamId id = StreamId.Kind.EVENTS.of(entry.id().persistenceId());
    ByteBuffer key = UTF_8.encode(id.key());
    if (entry.isPurge()) {
      seen.remove(key);
      return CompletableFuture.completedFuture(List.of());
    }
    StreamHead known = seen.get(key);
    CompletionStage<Optional<Snapshot>> due;
if (needsSnapshotLookup(found, id, known)) { due = stores.call(it -> snapshotToEmit(it, found, id, key)); } else { due = CompletableFuture.completedFuture(Optional.empty()); }
    return due.thenCombine(
        SharedJournalReader.of(stores).eventsOf(entry),
        (snapshot, events) -> elements(id, snapshot, events, seen.get(key).number()));
  }

  /** Returns whether to load the entity's snapshot at this record. That happens when the scan first meets the entity in a record older than the query, and again when an event reaches the sequence number of a deferred snapshot. */
private static boolean needsSnapshotLookup(ScanResult found, StreamId id, StreamHead known) {
ScannedRecord record = found.requireRecord();
if (known == StreamHead.NONE) { return record.offset() < found.end(); }
return known.offset() == PENDING && record.id().equals(id) && record.link().number() >= known.number();
}

/** Loads the entity's latest snapshot, and returns it if it must be emitted at this record. */
private CompletionStage<Optional<Snapshot>> snapshotToEmit(
      JournalStores.Started started, ScanResult found, StreamId id, ByteBuffer key) {
    StreamHead known = seen.get(key);
    return started
        .snapshots()
        .load(id.persistenceId(), JournalRecord.SnapshotRange.ALL)
        .thenCompose(
            snapshot -> {
              long number = snapshot.map(Snapshot::sequenceNr).orElse(0L);
              if (number < known.number()) {
                throw new JournalException(
                    ErrorCode.SNAPSHOT_NOT_FOUND,
                    "Entity %s: its snapshot %s was deleted during a query that starts from it; start again with NoOffset"
                        .formatted(id.persistenceId(), known.number()));
              }
              seen.put(key, new StreamHead(number, DONE));
              if (snapshot.isEmpty() || known != StreamHead.NONE) {
                return CompletableFuture.completedFuture(snapshot);
              }
              ScannedRecord record = found.requireRecord();
CompletionStage<Boolean> isDue;
if (record.id().equals(id) && record.link().number() >= number) { isDue = isFirstToReach(started, found, number); } else {
isDue = started.streams().head(found.partition(), id.key()).thenApply(head -> cannotWait(found, key, number, head));
}
              return isDue.thenApply(now -> now ? snapshot : Optional.empty());
            });
  }

  /**
   * Returns whether the snapshot must be emitted now, because the scan may never meet an event that
   * reaches its sequence number. Otherwise, defers the snapshot to a later record.
   */
  private boolean cannotWait(ScanResult found, ByteBuffer key, long number, StreamHead events) {
    boolean isEvent = found.requireRecord().id().kind() == StreamId.Kind.EVENTS;
    if (events.number() < number || (isEvent && events.offset() >= found.end())) {
      return true;
    }
    if (isEvent) {
      seen.put(key, new StreamHead(number, PENDING));
    } else {
      seen.remove(key);
    }
    return false;
  }

  /** Returns whether this is the entity's first record with at least the snapshot's sequence number. If it is not, the query has resumed beyond the point at which the snapshot belongs. */
  private static CompletionStage<Boolean> isFirstToReach(
      JournalStores.Started started, ScanResult found, long number) {
    long previous = found.requireRecord().link().previous();
    if (previous < 0) {
      return CompletableFuture.completedFuture(true);
    }
    return started
        .streams()
        .read(found.partition(), new StreamWalk(previous, previous, number, /* maxBytes= */ 0, /* maxValueBytes= */ 0))
        .thenApply(
            result -> {
              if (result.error() != ErrorCode.NONE
                  && result.error() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw new JournalException(
                    result.error(),
                    "Entity %s: its record at offset %s cannot be read. Check the cluster with bin/tidemark status"
                        .formatted(found.requireRecord().id().persistenceId(), previous));
              }
              return result.page().records().isEmpty();
            });
  }

  /** Returns a function that builds the envelope for each of a record's events, or null for an event that the snapshot covers. A snapshot to emit is placed just before the first event that it does not cover. */
  private List<Function<Offset, EventEnvelope<E>>> elements(
      StreamId id, Optional<Snapshot> snapshot, List<StoredEvent> events, long replacedTo) {
    if (snapshot.isEmpty() && events.stream().allMatch(it -> it.sequenceNr() <= replacedTo)) {
      return List.of();
    }
    List<Function<Offset, EventEnvelope<E>>> all = new ArrayList<>();
    // Always reserve an index for a snapshot, so that the events' indexes do not depend on it.
all.add(null);
    for (StoredEvent event : events) {
      envelopes
          .<E>of(id, event)
          .forEach(it -> all.add(event.sequenceNr() > replacedTo ? it : null));
    }
    snapshot.ifPresent(it -> all.set(all.lastIndexOf(null), envelopes.of(id, it, transform)));
    return all;
  }
}
