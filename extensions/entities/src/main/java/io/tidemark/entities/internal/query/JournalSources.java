package io.tidemark.entities.internal.query;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.PurgeFilterStage;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.stream.StreamHead;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Builds the Akka Streams sources that read one entity's events, for queries such as {@code
 * eventsByPersistenceId}.
 *
 * <p>A source replays the stored events page by page and, for a live query, then follows the
 * partition's new records. It fails if the entity is purged (completely erased) in the meantime,
 * because erased data must not be emitted and the entity's sequence numbers restart at 1.
 */
public final class JournalSources {
  /**
   * The size of a replay's pages. It is smaller than for a recovery, because thousands of slow
   * queries may each keep a page.
   */
  private static final int PAGE_BYTES = 16 << 10;

  /** When a replay starts watching for a purge. Most replays finish earlier and avoid that cost. */
  private static final Duration PURGE_WATCH_DELAY = Duration.ofMillis(500);

  private final JournalStores stores;

  public JournalSources(JournalStores stores) {
    this.stores = stores;
  }

  /** Builds the source anew for each materialization, once the node has started. */
  public <T> Source<T, NotUsed> lazySource(
      Function<JournalStores.Started, CompletionStage<Source<T, NotUsed>>> source) {
    return Source.lazyCompletionStageSource(() -> stores.call(source))
        .mapMaterializedValue(started -> NotUsed.getInstance());
  }

  /**
   * Builds the source of a query once the journal's number of partitions is known. A live query
   * also waits until a restore is finished, because the original cluster's readers may be handling
   * the same events. The source is deferred only if it has to wait, which costs time for each
   * element.
   */
  public <T> Source<T, NotUsed> whenReadable(QueryMode mode, Supplier<Source<T, NotUsed>> source) {
    if (mode == QueryMode.CURRENT) {
      return stores.isPartitionCountKnown()
          ? source.get()
          : lazySource(_ -> CompletableFuture.completedFuture(source.get()));
    }
    if (stores.isPartitionCountKnown() && stores.areSideEffectsAllowed()) {
      return source.get();
    }
    // A live query must not fail just because it starts during an outage.
    return Source.lazyCompletionStageSource(
            () ->
                stores
                    .awaitPartitionCount()
                    .thenCompose(_ -> stores.whenSideEffectsAllowed())
                    .thenApply(_ -> source.get()))
        .mapMaterializedValue(_ -> NotUsed.getInstance());
  }

  /**
   * Wraps a query of one entity, so that it fails instead of emitting data after a purge.
   *
   * @param query builds the query from the log's end position, once for each materialization
   */
  public <T> Source<T, NotUsed> failOnPurge(
      StreamId id, boolean live, Function<LogPosition, Source<T, NotUsed>> query) {
    return live
        ? whenReadable(QueryMode.LIVE, () -> failOnPurge(id, query))
        : failOnPurge(id, query);
  }

  /** Like {@link #failOnPurge(StreamId, boolean, Function)}, for a query that is not live. */
  public <T> Source<T, NotUsed> failOnPurge(
      StreamId id, Function<LogPosition, Source<T, NotUsed>> query) {
    SharedJournalReader reader = SharedJournalReader.of(stores);
    return lazySource(
        it ->
            reader
                .scan(
                    stores.requireJournal().partitionOf(id),
                    ScanRequest.positionCheck(LogPosition.START))
                .thenApply(
                    page -> query.apply(page.end()).via(newPurgeFailureStage(id, page.end()))));
  }

  private <T> PurgeFilterStage<T> newPurgeFailureStage(StreamId id, LogPosition logEnd) {
    SharedJournalReader.PurgeCheck check =
        SharedJournalReader.of(stores).newPurgeCheck(id, logEnd.offset());
    return new PurgeFilterStage<>(
        element ->
            check
                .isPurged()
                .thenApply(
                    isPurged -> {
                      if (isPurged) {
                        throw purgedException(id);
                      }
                      return false;
                    }));
  }

  private static JournalException purgedException(StreamId id) {
    return new JournalException(
        ErrorCode.EVENTS_DELETED,
        "Entity %s: it was purged, and its sequence numbers begin again. Start a new query at 1"
            .formatted(id.persistenceId()));
  }

  /**
   * Returns an entity's undeleted events between two inclusive sequence numbers.
   *
   * @param logEnd the log's end before this call, from which new records are followed so that none
   *     is missed
   * @param live whether to wait for events that have not been written yet
   */
  public Source<StoredEvent, NotUsed> events(
      StreamId id, LogPosition logEnd, long fromSequenceNr, long toSequenceNr, boolean live) {
    return events(id, logEnd, fromSequenceNr, toSequenceNr, live, JournalSources::ignoreDeletion);
  }

  /** Like {@link #events}, but fails if some of the requested events were deleted. */
  public Source<StoredEvent, NotUsed> eventsWithoutGap(
      StreamId id, LogPosition logEnd, long fromSequenceNr, long toSequenceNr, boolean live) {
    return events(
        id,
        logEnd,
        fromSequenceNr,
        toSequenceNr,
        live,
        deletedToSequenceNr ->
            CompletableFuture.failedFuture(
                missedEventsException(id, fromSequenceNr, deletedToSequenceNr)));
  }

  private static JournalException missedEventsException(
      StreamId id, long fromSequenceNr, long toSequenceNr) {
    return new JournalException(
        ErrorCode.EVENTS_DELETED,
        ("Entity %s: its events %s to %s were deleted before this query has read them. To go on"
                + " without them, start a query at %s. A query from 0 emits the events that are left")
            .formatted(id.persistenceId(), fromSequenceNr, toSequenceNr, toSequenceNr + 1));
  }

  /**
   * Returns the events of a record that a query by tag or by slices has found. A write that was too
   * large for one record is loaded only now, so compaction may have removed it since it was found.
   *
   * @param resumes whether the query continues an earlier one
   */
  public CompletionStage<List<StoredEvent>> loadEvents(ScanResult found, boolean resumes) {
    SharedJournalReader reader = SharedJournalReader.of(stores);
    ScannedRecord record = found.record();
    return reader
        .loadContent(record)
        .thenCompose(
            content -> {
              if (content instanceof JournalRecord.Events write) {
                return CompletableFuture.completedFuture(write.events());
              }
              boolean isRemoved = content == null && record.value().hasRemaining();
              if (!isRemoved || (!resumes && record.offset() < found.endOffset())) {
                return CompletableFuture.completedFuture(List.<StoredEvent>of());
              }
              return reader
                  .newPurgeCheck(record.id(), record.offset())
                  .isPurged()
                  .thenApply(
                      isPurged -> {
                        if (!isPurged) {
                          throw MissedEventsCheck.missedEventsException(
                              record.id(), record.link().sequenceNr());
                        }
                        return List.<StoredEvent>of();
                      });
            });
  }

  /**
   * Returns an entity's events between two inclusive sequence numbers, for a query that has already
   * looked for a snapshot. The source fails if some of these events were deleted in favour of a
   * newer snapshot, which the query has missed.
   *
   * @param resumes whether the query continues an earlier one, and so fails at any deleted event
   */
  public Source<StoredEvent, NotUsed> eventsAfterSnapshot(
      StreamId id,
      LogPosition logEnd,
      long fromSequenceNr,
      long toSequenceNr,
      boolean live,
      boolean resumes) {
    var range = new SnapshotRange(fromSequenceNr, toSequenceNr, 0, Long.MAX_VALUE);
    return events(
        id,
        logEnd,
        fromSequenceNr,
        toSequenceNr,
        live,
        deletedToSequenceNr ->
            stores
                .call(started -> started.snapshots().load(id.persistenceId(), range))
                .thenAccept(
                    missedSnapshot -> {
                      if (missedSnapshot.isPresent()) {
                        throw deletedWhileReadingException(id, deletedToSequenceNr);
                      }
                      if (resumes) {
                        throw missedEventsException(id, fromSequenceNr, deletedToSequenceNr);
                      }
                    }));
  }

  private static CompletionStage<Void> ignoreDeletion(long deletedToSequenceNr) {
    return CompletableFuture.completedFuture(null);
  }

  private static JournalException deletedWhileReadingException(
      StreamId id, long deletedToSequenceNr) {
    return new JournalException(
        ErrorCode.EVENTS_DELETED,
        "Entity %s: its events up to %s were deleted while they were read; read again"
            .formatted(id.persistenceId(), deletedToSequenceNr));
  }

  /**
   * Replays an entity's stored events and, for a live query, then follows its new events.
   *
   * @param onDeleted is called with the highest deleted sequence number if some requested events
   *     were deleted, and can fail the source
   */
  private Source<StoredEvent, NotUsed> events(
      StreamId id,
      LogPosition logEnd,
      long fromSequenceNr,
      long toSequenceNr,
      boolean live,
      LongFunction<CompletionStage<Void>> onDeleted) {
    return lazySource(
        started ->
            started
                .events()
                .readReplayStart(id.persistenceId(), toSequenceNr)
                .thenApply(
                    head -> {
                      Source<ScannedRecord, NotUsed> newRecords =
                          followNewRecords(logEnd, id, head);
                      // This source emits nothing. It only fails the query on a purge, even while
                      // the consumer signals no demand.
                      Source<StoredEvent, NotUsed> purgeWatcher =
                          Source.single(newRecords)
                              .initialDelay(PURGE_WATCH_DELAY)
                              .flatMapConcat(records -> records)
                              .mapConcat(record -> List.of());
                      Source<StoredEvent, NotUsed> stored =
                          fromReplay(
                                  started
                                      .events()
                                      .replay(
                                          id.persistenceId(), head, fromSequenceNr, toSequenceNr)
                                      .withPageBytes(PAGE_BYTES),
                                  fromSequenceNr,
                                  onDeleted)
                              .merge(purgeWatcher, true);
                      boolean awaitsNewEvents =
                          live
                              && head.sequenceNr() < toSequenceNr
                              && fromSequenceNr <= toSequenceNr;
                      return awaitsNewEvents
                          ? stored.concatLazy(
                              eventsOf(newRecords, head, fromSequenceNr, toSequenceNr))
                          : stored;
                    }));
  }

  /**
   * Follows the entity's records that are newer than {@code head}, and fails if the entity is
   * purged.
   */
  private Source<ScannedRecord, NotUsed> followNewRecords(
      LogPosition logEnd, StreamId id, StreamHead head) {
    Function<ScanResult, CompletionStage<ScannedRecord>> unlessPurged =
        scanResult -> {
          if (scanResult.record().isPurge()) {
            throw purgedException(id);
          }
          return CompletableFuture.completedFuture(scanResult.record());
        };
    return SharedJournalReader.of(stores)
        .read(
            ScanFilter.of(IndexKey.entity(id)),
            Map.of(stores.requireJournal().partitionOf(id), new QueryStartPosition(logEnd, 0)),
            QueryMode.LIVE,
            () -> unlessPurged)
        .filter(it -> it.offset() > head.offset());
  }

  /**
   * Returns the requested events of the records that follow {@code head}, and fails if compaction
   * has removed some of them first. Materialize the source only once.
   */
  private Source<StoredEvent, NotUsed> eventsOf(
      Source<ScannedRecord, NotUsed> records,
      StreamHead head,
      long fromSequenceNr,
      long toSequenceNr) {
    SharedJournalReader reader = SharedJournalReader.of(stores);
    AtomicReference<StreamHead> lastRead = new AtomicReference<>(head);
    return records
        .mapAsync(
            1,
            record -> {
              StreamHead previous =
                  lastRead.getAndSet(new StreamHead(record.link().sequenceNr(), record.offset()));
              long expected = Math.max(fromSequenceNr, previous.sequenceNr() + 1);
              return reader
                  .loadEvents(record)
                  .thenApply(events -> requireNoGap(record, events, previous.offset(), expected));
            })
        .mapConcat(all -> all)
        .takeWhile(it -> it.sequenceNr() < toSequenceNr, true)
        .filter(it -> fromSequenceNr <= it.sequenceNr() && it.sequenceNr() <= toSequenceNr);
  }

  private static List<StoredEvent> requireNoGap(
      ScannedRecord record,
      List<StoredEvent> events,
      long previousOffset,
      long expectedSequenceNr) {
    long skippedTo =
        events.isEmpty() ? record.link().sequenceNr() : events.getFirst().sequenceNr() - 1;
    // Rejected writes skip sequence numbers too, so something must also be missing from the log.
    boolean lacksRecord =
        record.link().previousOffset() > previousOffset
            || (events.isEmpty() && record.decodeValue() instanceof JournalRecord.LargeValueCommit);
    if (lacksRecord && skippedTo >= expectedSequenceNr) {
      throw missedEventsException(record.id(), expectedSequenceNr, skippedTo);
    }
    return events;
  }

  /** Returns the events of a replay. Materialize the source only once. */
  public static Source<StoredEvent, NotUsed> fromReplay(EventReplay replay) {
    return fromReplay(replay, 1, JournalSources::ignoreDeletion);
  }

  /** Returns the events of a replay, and fails if any from this sequence number on were deleted. */
  public static Source<StoredEvent, NotUsed> fromReplayWithoutGap(
      StreamId id, EventReplay replay, long fromSequenceNr) {
    return fromReplay(
        replay,
        fromSequenceNr,
        deletedToSequenceNr ->
            CompletableFuture.failedFuture(deletedWhileReadingException(id, deletedToSequenceNr)));
  }

  /**
   * Returns the events of a replay, which are read one page at a time.
   *
   * @param onDeleted if the first requested events were deleted, this is called with the highest
   *     deleted sequence number before each page is emitted, and can fail the source
   */
  private static Source<StoredEvent, NotUsed> fromReplay(
      EventReplay replay, long fromSequenceNr, LongFunction<CompletionStage<Void>> onDeleted) {
    return Source.<EventReplay, List<StoredEvent>>unfoldAsync(
            replay,
            pages -> {
              if (!pages.hasNext()) {
                return CompletableFuture.completedFuture(Optional.empty());
              }
              return readNextPage(pages, fromSequenceNr, onDeleted)
                  .thenApply(events -> Optional.of(Pair.create(pages, events)));
            })
        .mapConcat(events -> events);
  }

  /**
   * Reads the next page of a replay, and lets {@code onDeleted} fail it if some requested events
   * were deleted.
   */
  private static CompletionStage<List<StoredEvent>> readNextPage(
      EventReplay replay, long fromSequenceNr, LongFunction<CompletionStage<Void>> onDeleted) {
    return replay
        .next()
        .thenCompose(
            events -> {
              if (replay.deletedToSequenceNr() < Math.max(1, fromSequenceNr)) {
                return CompletableFuture.completedFuture(events);
              }
              return onDeleted.apply(replay.deletedToSequenceNr()).thenApply(done -> events);
            });
  }
}
