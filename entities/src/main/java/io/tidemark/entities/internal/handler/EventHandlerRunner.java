package io.tidemark.entities.internal.handler;

import akka.Done;
import akka.NotUsed;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.FailureCauses;
import io.tidemark.cluster.internal.journal.IndexKey;
import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.cluster.internal.journal.ScanRequest;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.journal.store.ReaderEntityTypeCheck;
import io.tidemark.cluster.internal.journal.store.SkippedEventStore;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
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
  private final BackgroundFailures failures;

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
    this.failures = BackgroundFailures.get(stores.system());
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
    FailingEventReporter run =
        new FailingEventReporter(
            "%s in %s-%s".formatted(name, stores.journal().topic(), partition), failures);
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
              ended.whenComplete((done, failure) -> run.stop());
              return started;
            });
  }

  private CompletionStage<Handled<R>> handle(FailingEventReporter run, ScanResult found) {
    CompletionStage<List<R>> results =
        found.entry() == null
            ? CompletableFuture.completedFuture(List.of())
            : reader
                .eventsOf(found.entry(), skipsMigrated)
                .thenCompose(it -> new Write(run, found, it).next());
    return results.thenApply(
        it -> new Handled<>(found.partition(), found.after(), found.entry() != null, it));
  }

  /** The work on one atomic write. Each step starts the next one. */
  private final class Write {
    private final FailingEventReporter run;
    private final ScanResult found;
    private final StreamId id;
    private final Iterator<StoredEvent> events;
    private final List<R> results = new ArrayList<>();
    private final CompletableFuture<List<R>> done = new CompletableFuture<>();
    private final SharedJournalReader.PurgeCheck purge;
    private StoredEvent event;
    private long pauseMs;
    private boolean isNoted;

    /** The attempt that is overdue; otherwise null. */
    private SerialHandlerInvoker.Call<List<R>> overdue;

    Write(FailingEventReporter run, ScanResult found, List<StoredEvent> events) {
      this.run = run;
      this.found = found;
      this.id = found.entry().id();
      this.events = events.iterator();
      this.purge = reader.purgeCheck(id, found.checkedTo());
    }

    CompletionStage<List<R>> next() {
      run.clear();
      if (events.hasNext()) {
        event = events.next();
        pauseMs = 0;
        isNoted = false;
        overdue = null;
        attempt();
      } else {
        done.complete(results);
      }
      return done;
    }

    private void attempt() {
      StoredEvent current = event;
      SerialHandlerInvoker.Call<List<R>> call =
          overdue == null ? calls.run(() -> call(current)) : overdue;
      (call.result().isDone() ? call.result() : call.inTime())
          .whenCompleteAsync(
              (result, failure) -> {
                if (run.isStopped()) {
                  done.cancel(false);
                } else if (failure == null && result == null) {
                  drop();
                } else if (failure == null) {
                  results.addAll(result);
                  next();
                } else {
                  overdue =
                      FailureCauses.cause(failure) instanceof SerialHandlerInvoker.Overdue
                          ? call
                          : null;
                  failed(FailureCauses.cause(failure));
                }
              },
              stores.system().executionContext());
    }

    private void drop() {
      run.clear();
      done.complete(List.of());
    }

    /** The result is null after a purge. */
    private CompletionStage<List<R>> call(StoredEvent stored) {
      return stores
          .pool()
          .deliver(purge.isPurged())
          .thenCompose(
              isPurged -> isPurged ? CompletableFuture.completedFuture(null) : handle(stored));
    }

    private CompletionStage<List<R>> handle(StoredEvent stored) {
      List<R> own = new ArrayList<>();
      CompletionStage<?> all = CompletableFuture.completedFuture(null);
      if (!run.isStopped()) {
        for (EventEnvelope<E> it : envelopes.<E>numbered(id, stored)) {
          all = all.thenCompose(before -> handler.apply(it)).thenAccept(own::add);
        }
      }
      return all.thenApply(ended -> own);
    }

    private void failed(Throwable cause) {
      String advice =
          FailingEventReporter.advice(
              stores.journal().topic(), name, id.persistenceId(), event.sequenceNr());
      pauseMs = run.failed(pauseMs, advice, cause);
      // The note comes first, so that the advice works as soon as it is shown.
      CompletionStage<?> noted =
          isNoted
              ? CompletableFuture.completedFuture(null)
              : stores.call(
                  it ->
                      new SkippedEventStore(it.streams(), name)
                          .noteFailure(found.entry(), event.sequenceNr()));
      noted.whenComplete(
          (written, failure) -> {
            isNoted = failure == null;
            run.report(advice, cause);
            stores
                .system()
                .scheduler()
                .scheduleOnce(
                    Duration.ofMillis(pauseMs),
                    () -> retry(cause),
                    stores.system().executionContext());
          });
    }

    private void retry(Throwable cause) {
      if (run.isStopped()) {
        return;
      }
      LogPosition before = new LogPosition(found.after().journal(), found.entry().offset(), -1);
      stores
          .call(
              it ->
                  new SkippedEventStore(it.streams(), name)
                      .isSkipped(found.entry(), event.sequenceNr()))
          .thenAcceptBoth(
              reader.scan(
                  found.partition(),
                  new ScanRequest(filter.withoutValues(), before, found.after().offset(), 1)),
              (isSkipped, page) -> {
                if (page.entries().isEmpty()) {
                  drop();
                } else if (isSkipped) {
                  run.skipped(id.persistenceId(), event.sequenceNr());
                  next();
                } else {
                  attempt();
                }
              })
          .exceptionally(
              unanswered -> {
                failed(cause);
                return null;
              });
    }
  }
}
