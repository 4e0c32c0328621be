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
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.SnapshotHint;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Produces the elements of one running {@code eventsBySlicesStartingFromSnapshots} query, which
 * emits each entity's latest snapshot in place of the events that the snapshot covers.
 *
 * <p>The query scans the journal in log order, and loads an entity's snapshot when it first meets
 * the entity. If the snapshot were emitted too late, a consumer could store an offset beyond the
 * events that the snapshot replaces, and would then get neither after a restart. Usually, the
 * replica's {@link SnapshotHint} makes a request for the snapshot unnecessary.
 *
 * <p>Invariant: a snapshot is emitted no later than at the entity's first record whose sequence
 * number reaches the snapshot's. A query that resumes from a stored offset therefore misses
 * nothing. It may repeat a snapshot, but never after a later event.
 */
public final class FromSnapshotsQuery<S, E> {
  private static final long SNAPSHOT_DEFERRED = 0;
  private static final long SNAPSHOT_HANDLED = 1;

  private final JournalStores stores;
  private final EventEnvelopeFactory envelopes;
  private final Function<S, E> transform;

  /**
   * A compact map of the entities seen so far. An entry's number is the snapshot's sequence number,
   * and its offset field holds {@link #SNAPSHOT_DEFERRED} or {@link #SNAPSHOT_HANDLED}.
   */
  private final StreamIndex seenEntities = new StreamIndex(UUID.randomUUID());

  /** The partitions from which a record has been converted. */
  private final BitSet startedPartitions = new BitSet();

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
  public CompletionStage<List<Function<Offset, EventEnvelope<E>>>> convert(ScanResult scanResult) {
    ScannedRecord record = scanResult.record();
    StreamId eventStreamId = StreamId.Kind.EVENTS.of(record.id().persistenceId());
    ByteBuffer key = UTF_8.encode(eventStreamId.key());
    // Only in a partition's first record can a resumed query have emitted some of the events.
    boolean mayBePartlyEmitted = !startedPartitions.get(scanResult.partition());
    startedPartitions.set(scanResult.partition());
    if (record.isPurge()) {
      seenEntities.remove(key);
      return CompletableFuture.completedFuture(List.of());
    }
    StreamHead seenEntry = seenEntities.get(key);
    CompletionStage<Optional<Snapshot>> snapshotLookup =
        needsSnapshotLookup(scanResult, eventStreamId, seenEntry)
            ? stores.call(it -> new Lookup(it, scanResult, key, seenEntry).findSnapshotToEmit())
            : CompletableFuture.completedFuture(Optional.empty());
    return snapshotLookup.thenCompose(
        snapshot -> {
          long snapshotSequenceNr = seenEntities.get(key).sequenceNr();
          requireUncoveredEvents(record, snapshotSequenceNr);
          boolean needsEvents =
              record.link().sequenceNr() > snapshotSequenceNr
                  || (mayBePartlyEmitted && snapshot.isPresent());
          CompletionStage<List<StoredEvent>> events =
              needsEvents
                  ? SharedJournalReader.of(stores).loadEvents(record)
                  : CompletableFuture.completedFuture(List.of());
          return events.thenApply(
              it -> toEnvelopeFactories(eventStreamId, snapshot, it, snapshotSequenceNr));
        });
  }

  /**
   * Fails if the replica has left out events in favour of a snapshot that has been deleted since.
   */
  private static void requireUncoveredEvents(ScannedRecord record, long snapshotSequenceNr) {
    SnapshotHint hint = record.snapshotHint();
    if (hint != null
        && record.id().kind() == StreamId.Kind.EVENTS
        && !record.value().hasRemaining()
        && record.link().sequenceNr() > snapshotSequenceNr) {
      throw snapshotDeletedException(record, hint.sequenceNr());
    }
  }

  private static JournalException snapshotDeletedException(ScannedRecord record, long sequenceNr) {
    return new JournalException(
        ErrorCode.SNAPSHOT_NOT_FOUND,
        "Entity %s: its snapshot %s was deleted during a query that starts from it; start again with NoOffset"
            .formatted(record.id().persistenceId(), sequenceNr));
  }

  /**
   * Returns whether to load the entity's snapshot at this record. That happens when the scan first
   * meets the entity in a record older than the query, and again when an event reaches the sequence
   * number of a deferred snapshot.
   */
  private static boolean needsSnapshotLookup(
      ScanResult scanResult, StreamId eventStreamId, StreamHead seenEntry) {
    ScannedRecord record = scanResult.record();
    if (seenEntry == StreamHead.NONE) {
      return record.offset() < scanResult.endOffset();
    }
    return seenEntry.offset() == SNAPSHOT_DEFERRED
        && record.id().equals(eventStreamId)
        && record.link().sequenceNr() >= seenEntry.sequenceNr();
  }

  /** The lookup of an entity's latest snapshot at one record. */
  private final class Lookup {
    private final JournalStores.Started started;
    private final ScanResult scanResult;
    private final ScannedRecord record;
    private final ByteBuffer key;

    /** The entity's entry among the seen entities before this record. */
    private final StreamHead seenEntry;

    Lookup(
        JournalStores.Started started,
        ScanResult scanResult,
        ByteBuffer key,
        StreamHead seenEntry) {
      this.started = started;
      this.scanResult = scanResult;
      this.record = scanResult.record();
      this.key = key;
      this.seenEntry = seenEntry;
    }

    /** Returns the entity's latest snapshot if it must be emitted at this record. */
    CompletionStage<Optional<Snapshot>> findSnapshotToEmit() {
      SnapshotHint hint = record.snapshotHint();
      // A hint can be older than the lookup at which the snapshot was deferred.
      if (hint == null || hint.sequenceNr() < seenEntry.sequenceNr()) {
        return load();
      }
      if (hint.sequenceNr() == 0) {
        seenEntities.put(key, new StreamHead(0, SNAPSHOT_HANDLED));
        return CompletableFuture.completedFuture(Optional.empty());
      }
      return mustEmit(hint.sequenceNr(), hint)
          .thenCompose(
              mustEmit -> {
                if (!mustEmit) {
                  return CompletableFuture.completedFuture(Optional.empty());
                }
                if (hint.part().hasRemaining()
                    && JournalRecord.decode(hint.part()) instanceof SnapshotPart part) {
                  return CompletableFuture.completedFuture(
                      Optional.of(Snapshot.decode(part, part.bytes())));
                }
                return load();
              });
    }

    private CompletionStage<Optional<Snapshot>> load() {
      return started
          .snapshots()
          .load(record.id().persistenceId(), JournalRecord.SnapshotRange.ALL)
          .thenCompose(
              snapshot -> {
                long snapshotSequenceNr = snapshot.map(Snapshot::sequenceNr).orElse(0L);
                if (snapshotSequenceNr < seenEntry.sequenceNr()) {
                  throw snapshotDeletedException(record, seenEntry.sequenceNr());
                }
                if (snapshot.isEmpty()) {
                  seenEntities.put(key, new StreamHead(0, SNAPSHOT_HANDLED));
                  return CompletableFuture.completedFuture(snapshot);
                }
                return mustEmit(snapshotSequenceNr, /* hint= */ null)
                    .thenApply(mustEmit -> mustEmit ? snapshot : Optional.empty());
              });
    }

    /**
     * Returns whether the snapshot belongs at this record, and updates the entity's entry.
     *
     * @param hint the replica's hint for that snapshot, or null if the snapshot was loaded
     */
    private CompletionStage<Boolean> mustEmit(
        long snapshotSequenceNr, @Nullable SnapshotHint hint) {
      seenEntities.put(key, new StreamHead(snapshotSequenceNr, SNAPSHOT_HANDLED));
      if (seenEntry != StreamHead.NONE || (hint != null && hint.isInRecord())) {
        return CompletableFuture.completedFuture(true);
      }
      StreamId eventStreamId = StreamId.Kind.EVENTS.of(record.id().persistenceId());
      if (record.id().equals(eventStreamId) && record.link().sequenceNr() >= snapshotSequenceNr) {
        return isFirstRecordToReach(started, scanResult, snapshotSequenceNr);
      }
      CompletionStage<StreamHead> eventsHead =
          hint == null
              ? started.partitions().readHead(scanResult.partition(), eventStreamId.key())
              : CompletableFuture.completedFuture(hint.eventsHead());
      return eventsHead.thenApply(
          head -> emitNowOrDefer(scanResult, key, snapshotSequenceNr, head));
    }
  }

  /**
   * Returns whether the snapshot must be emitted now, because the scan may never meet an event that
   * reaches its sequence number. Otherwise, defers the snapshot to a later record.
   */
  private boolean emitNowOrDefer(
      ScanResult scanResult, ByteBuffer key, long snapshotSequenceNr, StreamHead eventsHead) {
    boolean isEvent = scanResult.record().id().kind() == StreamId.Kind.EVENTS;
    if (eventsHead.sequenceNr() < snapshotSequenceNr
        || (isEvent && eventsHead.offset() >= scanResult.endOffset())) {
      return true;
    }
    if (isEvent) {
      seenEntities.put(key, new StreamHead(snapshotSequenceNr, SNAPSHOT_DEFERRED));
    } else {
      seenEntities.remove(key);
    }
    return false;
  }

  /**
   * Returns whether this is the entity's first record with at least the snapshot's sequence number.
   * If it is not, the query has resumed beyond the point at which the snapshot belongs.
   */
  private static CompletionStage<Boolean> isFirstRecordToReach(
      JournalStores.Started started, ScanResult scanResult, long snapshotSequenceNr) {
    long previousOffset = scanResult.record().link().previousOffset();
    if (previousOffset < 0) {
      return CompletableFuture.completedFuture(true);
    }
    return started
        .partitions()
        .readStream(
            scanResult.partition(),
            new StreamWalk(
                previousOffset,
                previousOffset,
                snapshotSequenceNr,
                /* maxBytes= */ 0,
                /* maxValueBytes= */ 0))
        .thenApply(
            result -> {
              if (result.error() != ErrorCode.NONE
                  && result.error() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw new JournalException(
                    result.error(),
                    "Entity %s: its record at offset %s cannot be read. Check the cluster with bin/tidemark status"
                        .formatted(scanResult.record().id().persistenceId(), previousOffset));
              }
              return result.page().records().isEmpty();
            });
  }

  /**
   * Returns a function that builds the envelope for each of a record's events, or null for an event
   * that the snapshot covers. A snapshot to emit is placed just before the first event that it does
   * not cover.
   */
  private List<Function<Offset, EventEnvelope<E>>> toEnvelopeFactories(
      StreamId eventStreamId,
      Optional<Snapshot> snapshot,
      List<StoredEvent> events,
      long snapshotSequenceNr) {
    if (snapshot.isEmpty()
        && events.stream().allMatch(it -> it.sequenceNr() <= snapshotSequenceNr)) {
      return List.of();
    }
    List<Function<Offset, EventEnvelope<E>>> factories = new ArrayList<>();
    // Always reserve an index for a snapshot, so that the events' indexes do not depend on it.
    factories.add(null);
    for (StoredEvent event : events) {
      envelopes
          .<E>forEvent(eventStreamId, event)
          .forEach(it -> factories.add(event.sequenceNr() > snapshotSequenceNr ? it : null));
    }
    snapshot.ifPresent(
        it ->
            factories.set(
                factories.lastIndexOf(null), envelopes.forSnapshot(eventStreamId, it, transform)));
    return factories;
  }
}
