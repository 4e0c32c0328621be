package io.tidemark.entities;

import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.japi.Pair;
import akka.persistence.Persistence;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import akka.persistence.query.javadsl.CurrentEventsByTagQuery;
import akka.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import akka.persistence.query.javadsl.EventsByPersistenceIdQuery;
import akka.persistence.query.javadsl.EventsByTagQuery;
import akka.persistence.query.javadsl.PagedPersistenceIdsQuery;
import akka.persistence.query.javadsl.PersistenceIdsQuery;
import akka.persistence.query.javadsl.ReadJournal;
import akka.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import akka.persistence.query.typed.javadsl.EventTimestampQuery;
import akka.persistence.query.typed.javadsl.EventsBySliceQuery;
import akka.persistence.query.typed.javadsl.LoadEventQuery;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.query.FromSnapshotsQuery;
import io.tidemark.entities.internal.query.JournalSources;
import io.tidemark.entities.internal.query.PersistenceIdSources;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Implements Akka's persistence queries for the replicated journal.
 *
 * <pre>{@code
 * JournalQueries.get(system)
 *     .eventsByTag("large-orders", Offset.noOffset())
 *     .runForeach(envelope -> System.out.println(envelope.event()), system);
 * }</pre>
 *
 * <p>Every query emits an entity's events in order and skips none. A query whose name starts with
 * {@code current} includes all writes that were acknowledged before it started, and then completes.
 * The other queries keep emitting new events. In a restored or forked cluster, they wait until the
 * operator has finished the restore.
 *
 * <p>Queries by tag and by slices also emit deleted events until compaction has removed them, but
 * never the events of an entity that was erased with {@link ReplicatedJournal#purge}. They start
 * from {@code NoOffset}, from a {@link JournalOffset}, or at the time given by {@code
 * Offset.timestamp}. They throw an {@link IllegalArgumentException} for other kinds of offset, for
 * a {@code TimestampOffset} that another plugin has emitted, and for an offset that does not cover
 * all requested slices.
 *
 * <p>A query that resumes, from a {@link JournalOffset} or from a sequence number above 1, fails
 * with a {@code JournalException} that has the code {@code EVENTS_DELETED} if it would miss deleted
 * events. So does a live query that falls so far behind. Events that were gone before the reader
 * first started do not count, and neither do those of purged entities.
 */
@ApiMayChange
public class JournalQueries
    implements ReadJournal,
        CurrentEventsByPersistenceIdQuery,
        EventsByPersistenceIdQuery,
        CurrentEventsByTagQuery,
        EventsByTagQuery,
        CurrentEventsBySliceQuery,
        EventsBySliceQuery,
        CurrentPersistenceIdsQuery,
        PersistenceIdsQuery,
        PagedPersistenceIdsQuery,
        EventTimestampQuery,
        LoadEventQuery {
  /** The ID of the read journal plugin, for {@code PersistenceQuery} and Akka Projections. */
  public static final String IDENTIFIER = "tidemark.entities.query";

  private final ActorSystem<?> system;
  private final JournalStores stores;
  private final JournalSources sources;
  private final PersistenceIdSources persistenceIds;
  private final EventEnvelopeFactory envelopes;

  JournalQueries(JournalStores stores, JournalPluginSettings settings) {
    this.system = stores.system();
    this.stores = stores;
    this.sources = new JournalSources(stores);
    this.persistenceIds = new PersistenceIdSources(stores, StreamId.Kind.EVENTS);
    this.envelopes = new EventEnvelopeFactory(system, settings);
  }

  /**
   * Returns the queries for the default journal, as {@code PersistenceQuery} does for {@link
   * #IDENTIFIER}.
   */
  public static JournalQueries get(ClassicActorSystemProvider system) {
    return PersistenceQuery.get(system).getReadJournalFor(JournalQueries.class, IDENTIFIER);
  }

  /**
   * Returns the queries of another query plugin, such as the plugin of an additional journal.
   *
   * @throws IllegalArgumentException if the configuration has no plugin with this ID
   */
  public static JournalQueries get(ClassicActorSystemProvider system, String queryPluginId) {
    return PersistenceQuery.get(system).getReadJournalFor(JournalQueries.class, queryPluginId);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return queryByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr, /* live= */ false)
        .map(JournalQueries::toUntypedEnvelope);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return queryByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr, /* live= */ true)
        .map(JournalQueries::toUntypedEnvelope);
  }

  /**
   * Emits one entity's events in an inclusive range of sequence numbers, and fails if the entity is
   * purged meanwhile. A query that starts after event 1 also fails if requested events were
   * deleted.
   *
   * @param live whether to wait for events that have not been written yet
   */
  private <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> queryByPersistenceId(
      String persistenceId, long fromSequenceNr, long toSequenceNr, boolean live) {
    StreamId streamId = StreamId.Kind.EVENTS.of(persistenceId);
    return sources.failOnPurge(
        streamId,
        live,
        logEnd -> {
          var events =
              fromSequenceNr > 1
                  ? sources.eventsWithoutGap(streamId, logEnd, fromSequenceNr, toSequenceNr, live)
                  : sources.events(streamId, logEnd, fromSequenceNr, toSequenceNr, live);
          return events.mapConcat(it -> envelopes.<E>withSequenceOffset(streamId, it));
        });
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return queryByTag(tag, offset, QueryMode.CURRENT);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return queryByTag(tag, offset, QueryMode.LIVE);
  }

  private Source<EventEnvelope, NotUsed> queryByTag(String tag, Offset offset, QueryMode mode) {
    return queryEvents(
            ScanFilter.of(IndexKey.tag(StreamId.Kind.EVENTS, tag)),
            offset,
            mode,
            event -> event.tags().contains(tag))
        .map(JournalQueries::toUntypedEnvelope);
  }

  @Override
  public <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> currentEventsBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return queryEvents(
        ScanFilter.of(IndexKey.type(StreamId.Kind.EVENTS, entityType)).inSlices(minSlice, maxSlice),
        offset,
        QueryMode.CURRENT,
        it -> true);
  }

  @Override
  public <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return queryEvents(
        ScanFilter.of(IndexKey.type(StreamId.Kind.EVENTS, entityType)).inSlices(minSlice, maxSlice),
        offset,
        QueryMode.LIVE,
        it -> true);
  }

  /**
   * Scans the journal for the records that pass the filter, and emits their events.
   *
   * @param matches selects events within a record, because the events of one atomic write can have
   *     different tags
   */
  private <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> queryEvents(
      ScanFilter filter, Offset offset, QueryMode mode, Predicate<StoredEvent> matches) {
    boolean resumes = offset instanceof JournalOffset;
    return new OffsetQuery(stores, filter, offset, mode)
        .source(
            () ->
                scanResult ->
                    sources
                        .loadEvents(scanResult, resumes)
                        .thenApply(
                            events ->
                                events.stream()
                                    .filter(matches)
                                    .flatMap(
                                        it ->
                                            envelopes
                                                .<E>forEvent(scanResult.record().id(), it)
                                                .stream())
                                    .toList()));
  }

  /** Like {@link #currentEventsByPersistenceId}, but emits typed envelopes. */
  public <E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsByPersistenceIdTyped(
              String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return queryByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr, /* live= */ false);
  }

  /** Like {@link #eventsByPersistenceId}, but emits typed envelopes. */
  public <E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsByPersistenceIdTyped(
          String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return queryByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr, /* live= */ true);
  }

  /**
   * Emits the entity's latest snapshot in the range of sequence numbers, as the event that {@code
   * transform} makes of it, and then the existing events after that snapshot.
   */
  public <S, E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsByPersistenceIdStartingFromSnapshot(
              String persistenceId,
              long fromSequenceNr,
              long toSequenceNr,
              Function<S, E> transform) {
    return queryFromSnapshot(
        persistenceId, fromSequenceNr, toSequenceNr, /* live= */ false, transform);
  }

  /**
   * Like {@link #currentEventsByPersistenceIdStartingFromSnapshot}, but keeps emitting new events.
   */
  public <S, E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed>
          eventsByPersistenceIdStartingFromSnapshot(
              String persistenceId,
              long fromSequenceNr,
              long toSequenceNr,
              Function<S, E> transform) {
    return queryFromSnapshot(
        persistenceId, fromSequenceNr, toSequenceNr, /* live= */ true, transform);
  }

  /**
   * Like {@link #currentEventsBySlices}, but emits each entity's latest snapshot, as the event that
   * {@code transform} makes of it, in place of the events that the snapshot covers.
   */
  public <S, E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlicesStartingFromSnapshots(
              String entityType,
              int minSlice,
              int maxSlice,
              Offset offset,
              Function<S, E> transform) {
    return new OffsetQuery(
            stores,
            eventsAndSnapshotsFilter(entityType, offset).inSlices(minSlice, maxSlice),
            offset,
            QueryMode.CURRENT)
        .source(() -> new FromSnapshotsQuery<>(stores, envelopes, transform)::convert);
  }

  /** Like {@link #currentEventsBySlicesStartingFromSnapshots}, but keeps emitting new events. */
  public <S, E>
      Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed>
          eventsBySlicesStartingFromSnapshots(
              String entityType,
              int minSlice,
              int maxSlice,
              Offset offset,
              Function<S, E> transform) {
    return new OffsetQuery(
            stores,
            eventsAndSnapshotsFilter(entityType, offset).inSlices(minSlice, maxSlice),
            offset,
            QueryMode.LIVE)
        .source(() -> new FromSnapshotsQuery<>(stores, envelopes, transform)::convert);
  }

  private static ScanFilter eventsAndSnapshotsFilter(String entityType, Offset offset) {
    ScanFilter filter =
        ScanFilter.of(
            IndexKey.type(StreamId.Kind.EVENTS, entityType),
            IndexKey.type(StreamId.Kind.SNAPSHOTS, entityType));
    // A query from a time must see the timestamps of the events that a snapshot replaces.
    return offset instanceof akka.persistence.query.TimestampOffset
        ? filter
        : filter.withSnapshotHints();
  }

  /**
   * Emits the entity's latest snapshot in the range of sequence numbers, if it has one, and then
   * the events that follow.
   *
   * @param live whether to wait for events that have not been written yet
   */
  private <S, E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> queryFromSnapshot(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      boolean live,
      Function<S, E> transform) {
    var range = new JournalRecord.SnapshotRange(fromSequenceNr, toSequenceNr, 0, Long.MAX_VALUE);
    StreamId streamId = StreamId.Kind.EVENTS.of(persistenceId);
    return sources.failOnPurge(
        streamId,
        live,
        logEnd ->
            sources.lazySource(
                started ->
                    started
                        .snapshots()
                        .load(persistenceId, range)
                        .thenApply(
                            snapshot -> {
                              long nextSequenceNr =
                                  snapshot
                                      .map(last -> last.sequenceNr() + 1)
                                      .orElse(fromSequenceNr);
                              var laterEvents =
                                  sources
                                      .eventsAfterSnapshot(
                                          streamId,
                                          logEnd,
                                          nextSequenceNr,
                                          toSequenceNr,
                                          live,
                                          /* resumes= */ fromSequenceNr > 1)
                                      .mapConcat(
                                          stored ->
                                              envelopes.<E>withSequenceOffset(streamId, stored));
                              if (snapshot.isEmpty()) {
                                return laterEvents;
                              }
                              long snapshotSequenceNr = snapshot.get().sequenceNr();
                              var snapshotEnvelope =
                                  envelopes.forSnapshot(streamId, snapshot.get(), transform);
                              return Source.single(
                                      snapshotEnvelope.apply(Offset.sequence(snapshotSequenceNr)))
                                  .concatLazy(laterEvents);
                            })));
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return StreamId.Kind.EVENTS.of(persistenceId).slice();
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return Persistence.get(system).getSliceRanges(numberOfRanges);
  }

  /**
   * Emits the persistence IDs that currently exist. The query scans the log and uses up to 48 bytes
   * of heap per ID.
   */
  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return persistenceIds.allIds(QueryMode.CURRENT);
  }

  /**
   * Emits one page of persistence IDs, sorted by {@link String#compareTo}. The first request scans
   * the log. The node then keeps the sorted IDs for a minute after each request, so that further
   * pages read only the records that were written meanwhile.
   *
   * @param afterId the last ID of the previous page, or empty for the first page
   * @param limit the maximum number of IDs
   */
  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return persistenceIds.pageOfIds(afterId, limit);
  }

  /**
   * Emits the existing persistence IDs, and then each new one. An ID is emitted again if its entity
   * writes after being purged.
   */
  @Override
  public Source<String, NotUsed> persistenceIds() {
    return persistenceIds.allIds(QueryMode.LIVE);
  }

  /**
   * Returns the time at which an event was written, or an empty value if the event does not exist
   * or was deleted.
   */
  @Override
  public CompletionStage<Optional<Instant>> timestampOf(String persistenceId, long sequenceNr) {
    StreamId streamId = StreamId.Kind.EVENTS.of(persistenceId);
    return ApplicationDispatcher.pool(system)
        .deliver(
            sources
                .failOnPurge(
                    streamId,
                    logEnd ->
                        sources.events(streamId, logEnd, sequenceNr, sequenceNr, /* live= */ false))
                .map(it -> Instant.ofEpochMilli(it.timestamp()))
                .runWith(ForeignStages.detachSink(Sink.headOption()), system));
  }

  /**
   * Loads a single event. The stage fails with a {@link NoSuchElementException} if the event does
   * not exist or was deleted.
   */
  @Override
  public <E> CompletionStage<akka.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
      String persistenceId, long sequenceNr) {
    StreamId streamId = StreamId.Kind.EVENTS.of(persistenceId);
    String notFoundMessage = "Entity %s has no event %s".formatted(persistenceId, sequenceNr);
    return ApplicationDispatcher.pool(system)
        .deliver(
            sources
                .failOnPurge(
                    streamId,
                    logEnd ->
                        sources
                            .events(streamId, logEnd, sequenceNr, sequenceNr, /* live= */ false)
                            .mapConcat(it -> envelopes.<E>withSequenceOffset(streamId, it)))
                .runWith(ForeignStages.detachSink(Sink.headOption()), system)
                .thenApply(
                    found -> found.orElseThrow(() -> new NoSuchElementException(notFoundMessage))));
  }

  private static EventEnvelope toUntypedEnvelope(
      akka.persistence.query.typed.EventEnvelope<Object> envelope) {
    EventEnvelope plain =
        new EventEnvelope(
            envelope.offset(),
            envelope.persistenceId(),
            envelope.sequenceNr(),
            envelope.event(),
            envelope.timestamp());
    return envelope.getEventMetaData().map(plain::withMetadata).orElse(plain);
  }
}
