package io.tidemark.entities.internal.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.cluster.internal.journal.JournalRecord;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.journal.store.SnapshotStore.Snapshot;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.internal.stream.StreamWalk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One run of a query by slices in which each entity's snapshot replaces its earlier events.
 *
 * <p>Invariant: a snapshot is emitted no later than at the entity's first record that reaches its
 * number. So a query that continues from an offset misses nothing. It may repeat a snapshot, but
 * not after a later event.
 */
public final class FromSnapshotsQuery<S, E> {
  private static final long PENDING = 0;
  private static final long DONE = 1;

  private final JournalStores stores;
  private final EventEnvelopeFactory envelopes;
  private final Function<S, E> transform;

  /** For each entity that was seen: its snapshot's number, and whether that is pending or done. */
  private final StreamIndex seen = new StreamIndex(UUID.randomUUID());

  public FromSnapshotsQuery(
      JournalStores stores, EventEnvelopeFactory envelopes, Function<S, E> transform) {
    this.stores = stores;
    this.envelopes = envelopes;
    this.transform = transform;
  }

  /**
   * A record's elements. Replaced ones are null, so that all have the same index in each run. Call
   * it again only when the result has completed.
   */
  public CompletionStage<List<Function<Offset, EventEnvelope<E>>>> of(ScanResult found) {
    ScannedRecord entry = found.entry();
    StreamId id = StreamId.Kind.EVENTS.of(entry.id().persistenceId());
    ByteBuffer key = UTF_8.encode(id.key());
    if (entry.isPurge()) {
      seen.remove(key);
      return CompletableFuture.completedFuture(List.of());
    }
    StreamHead known = seen.get(key);
    boolean isOpen =
        known == StreamHead.NONE
            ? entry.offset() < found.end()
            : known.offset() == PENDING
                && entry.id().equals(id)
                && entry.link().number() >= known.number();
    CompletionStage<Optional<Snapshot>> due =
        isOpen
            ? stores.call(it -> decide(it, found, id, key))
            : CompletableFuture.completedFuture(Optional.empty());
    return due.thenCombine(
        SharedJournalReader.of(stores).eventsOf(entry),
        (snapshot, events) -> elements(id, snapshot, events, seen.get(key).number()));
  }

  private CompletionStage<Optional<Snapshot>> decide(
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
              CompletionStage<Boolean> isDue =
                  found.entry().id().equals(id) && found.entry().link().number() >= number
                      ? isFirstToReach(started, found, number)
                      : started
                          .streams()
                          .head(found.partition(), id.key())
                          .thenApply(head -> cannotWait(found, key, number, head));
              return isDue.thenApply(now -> now ? snapshot : Optional.empty());
            });
  }

  /** Returns whether the scan may meet no record that reaches the snapshot's number. */
  private boolean cannotWait(ScanResult found, ByteBuffer key, long number, StreamHead events) {
    boolean isEvent = found.entry().id().kind() == StreamId.Kind.EVENTS;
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

  private static CompletionStage<Boolean> isFirstToReach(
      JournalStores.Started started, ScanResult found, long number) {
    long previous = found.entry().link().previous();
    if (previous < 0) {
      return CompletableFuture.completedFuture(true);
    }
    return started
        .streams()
        .read(found.partition(), new StreamWalk(previous, previous, number, 0, 0))
        .thenApply(
            it -> {
              if (it.error() != ErrorCode.NONE && it.error() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw new JournalException(
                    it.error(),
                    "Entity %s: its record at offset %s cannot be read. Check the cluster with bin/tidemark status"
                        .formatted(found.entry().id().persistenceId(), previous));
              }
              return it.page().records().isEmpty();
            });
  }

  private List<Function<Offset, EventEnvelope<E>>> elements(
      StreamId id, Optional<Snapshot> snapshot, List<StoredEvent> events, long replacedTo) {
    if (snapshot.isEmpty() && events.stream().allMatch(it -> it.sequenceNr() <= replacedTo)) {
      return List.of();
    }
    List<Function<Offset, EventEnvelope<E>>> all = new ArrayList<>();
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
