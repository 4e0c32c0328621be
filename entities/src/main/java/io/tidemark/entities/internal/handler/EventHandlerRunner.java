package io.tidemark.entities.internal.handler;

import akka.Done;
import akka.NotUsed;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.journal.IndexKey;
import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.cluster.internal.journal.ScanRequest;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.journal.store.ReaderEntityTypeCheck;
import io.tidemark.cluster.internal.journal.store.SkippedEventStore;
import io.tidemark.entities.internal.handler.EventRetrier.Outcome;
import io.tidemark.entities.internal.handler.EventRetrier.Status;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Passes the events of an entity type to the handler of an outbox or a projection. A failing event
 * holds up only its partition, until it succeeds, an operator skips it, or its entity is purged.
 *
 * @param <R> the handler's result for an event
 */
public final class EventHandlerRunner<E, R> {
  public static final Duration MAX_CALL = Duration.ofSeconds(30);

  /**
   * The results for one record.
   *
   * @param hasRecord false if the reader has only passed other records
   */
  public record Handled<R>(int partition, LogPosition after, boolean hasRecord, List<R> results) {}

  private final JournalStores stores;
  private final SharedJournalReader reader;
  private final String name;
  private final String entityType;
  private final ScanFilter filter;
  private final boolean skipsMigrated;
  private final Function<EventEnvelope<E>, CompletionStage<R>> handler;
  private final EventEnvelopeFactory envelopes;
  private final SerialHandlerInvoker calls;

  /**
   * @param name for operators, such as outbox/orders
   */
  public EventHandlerRunner(
      JournalStores stores,
      String name,
      String entityType,
      boolean skipsMigrated,
      Function<EventEnvelope<E>, CompletionStage<R>> handler) {
    this.stores = stores;
    this.reader = SharedJournalReader.of(stores);
    this.name = name;
    this.entityType = entityType;
    this.skipsMigrated = skipsMigrated;
    this.filter = ScanFilter.of(IndexKey.type(StreamId.Kind.EVENTS, entityType));
    this.handler = handler;
    this.envelopes = new EventEnvelopeFactory(stores);
    this.calls = new SerialHandlerInvoker(stores.pool(), MAX_CALL);
  }

  public SerialHandlerInvoker invoker() {
    return calls;
  }

  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return stores
        .pool()
        .deliver(
            stores.call(
                it ->
                    new SkippedEventStore(it.streams(), name)
                        .skip(persistenceId, sequenceNr)
                        .thenApply(done -> Done.getInstance())));
  }

  /** Never ends by itself. Run it only once. */
  public Source<Handled<R>, NotUsed> partition(int partition, LogPosition from) {
    EventRetrier run =
        new EventRetrier(stores.system(), calls, name, stores.journal().topic(), partition);
    AtomicReference<LogPosition> at = new AtomicReference<>(from);
    return ReaderRestarter.<Handled<R>>forEver(
            run.name,
            () ->
                Source.completionStage(
                        stores.call(
                            it ->
                                new ReaderEntityTypeCheck(it.streams(), name, partition)
                                    .require(entityType)
                                    .thenApply(done -> at.get())))
                    .flatMapConcat(
                        start ->
                            reader.read(
                                filter,
                                Map.of(partition, new QueryStartPosition(start, 0)),
                                QueryMode.LIVE_WITH_PROGRESS,
                                () -> found -> handle(run, found))))
        .map(
            it -> {
              at.set(it.after());
              return it;
            })
        .watchTermination(
            (started, ended) -> {
              ForeignStages.detach(ended).whenComplete((done, failure) -> run.stop());
              return started;
            });
  }

  private CompletionStage<Handled<R>> handle(EventRetrier run, ScanResult found) {
    CompletionStage<List<R>> results =
        found.entry() == null
            ? CompletableFuture.completedFuture(List.of())
            : reader
                .eventsOf(found.entry(), skipsMigrated)
                .thenCompose(events -> handleWrite(run, found, events));
    return results.thenApply(
        it -> new Handled<>(found.partition(), found.after(), found.entry() != null, it));
  }

  /**
   * Handles the events of one atomic write in order. A purge discards the results of all of them.
   */
  private CompletionStage<List<R>> handleWrite(
      EventRetrier run, ScanResult found, List<StoredEvent> events) {
    StreamId id = found.entry().id();
    SharedJournalReader.PurgeCheck purge = reader.purgeCheck(id, found.checkedTo());
    List<R> results = new ArrayList<>();
    CompletionStage<Boolean> purged = CompletableFuture.completedFuture(false);
    for (StoredEvent stored : events) {
      JournalEvent event = new JournalEvent(run, found, purge, stored);
      purged =
          purged.thenCompose(
              isPurged ->
                  isPurged
                      ? CompletableFuture.completedFuture(true)
                      : run.deliver(id.persistenceId(), stored.sequenceNr(), event)
                          .thenApply(
                              outcome -> {
                                results.addAll(outcome.results());
                                return outcome.isPurged();
                              }));
    }
    return purged.thenApply(isPurged -> isPurged ? List.of() : results);
  }

  private final class JournalEvent implements EventRetrier.Event<R> {
    private final EventRetrier run;
    private final ScanResult found;
    private final SharedJournalReader.PurgeCheck purge;
    private final StoredEvent stored;

    JournalEvent(
        EventRetrier run,
        ScanResult found,
        SharedJournalReader.PurgeCheck purge,
        StoredEvent stored) {
      this.run = run;
      this.found = found;
      this.purge = purge;
      this.stored = stored;
    }

    @Override
    public CompletionStage<Outcome<R>> handle() {
      return stores.pool().deliver(purge.isPurged()).thenCompose(this::handleUnlessPurged);
    }

    private CompletionStage<Outcome<R>> handleUnlessPurged(boolean isPurged) {
      List<R> results = new ArrayList<>();
      CompletionStage<?> all = CompletableFuture.completedFuture(null);
      if (!isPurged && !run.isStopped()) {
        // An event adapter can turn one stored event into several.
        for (EventEnvelope<E> envelope : envelopes.<E>numbered(found.entry().id(), stored)) {
          all = all.thenCompose(before -> handler.apply(envelope)).thenAccept(results::add);
        }
      }
      return all.thenApply(ended -> new Outcome<>(results, isPurged));
    }

    @Override
    public CompletionStage<?> recordFailure() {
      return stores.call(
          started ->
              new SkippedEventStore(started.streams(), name)
                  .noteFailure(found.entry(), stored.sequenceNr()));
    }

    @Override
    public CompletionStage<Status> status() {
      LogPosition before = new LogPosition(found.after().journal(), found.entry().offset(), -1);
      ScanRequest record =
          new ScanRequest(filter.withoutValues(), before, found.after().offset(), 1);
      return stores
          .call(
              started ->
                  new SkippedEventStore(started.streams(), name)
                      .isSkipped(found.entry(), stored.sequenceNr()))
          .thenApply(isSkipped -> isSkipped ? Status.SKIPPED : Status.PENDING)
          .thenCombine(
              reader.scan(found.partition(), record),
              (status, page) -> page.entries().isEmpty() ? Status.PURGED : status);
    }
  }
}
