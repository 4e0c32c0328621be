package io.tidemark.entities.query;

import akka.Done;
import akka.NotUsed;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.Failures;
import io.tidemark.cluster.journal.LogPosition;
import io.tidemark.cluster.journal.ReaderType;
import io.tidemark.cluster.journal.Scan;
import io.tidemark.cluster.journal.ScanFilter;
import io.tidemark.cluster.journal.Skips;
import io.tidemark.cluster.journal.StoredEvent;
import io.tidemark.cluster.journal.StreamId;
import io.tidemark.cluster.journal.Term;
import io.tidemark.entities.journal.Envelopes;
import io.tidemark.entities.journal.Stores;
import io.tidemark.supervision.BackgroundFailures;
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
public final class EventHandling<E, R> {
  static final Duration MAX_CALL = Duration.ofSeconds(30);

  /**
   * The results for one record.
   *
   * @param hasRecord false if the reader has only passed other records
   */
  public record Handled<R>(int partition, LogPosition after, boolean hasRecord, List<R> results) {}

  private final Stores stores;
  private final SharedReader reader;
  private final String name;
  private final String entityType;
  private final ScanFilter filter;
  private final boolean skipsMigrated;
  private final Function<EventEnvelope<E>, CompletionStage<R>> handler;
  private final Envelopes envelopes;
  private final HandlerCalls calls;
  private final BackgroundFailures failures;

  /**
   * @param name for operators, such as outbox/orders
   */
  public EventHandling(
      Stores stores,
      String name,
      String entityType,
      boolean skipsMigrated,
      Function<EventEnvelope<E>, CompletionStage<R>> handler) {
    this.stores = stores;
    this.reader = SharedReader.of(stores);
    this.name = name;
    this.entityType = entityType;
    this.skipsMigrated = skipsMigrated;
    this.filter = ScanFilter.of(Term.type(StreamId.Kind.EVENTS, entityType));
    this.handler = handler;
    this.envelopes = new Envelopes(stores);
    this.calls = new HandlerCalls(stores.pool(), MAX_CALL);
    this.failures = BackgroundFailures.get(stores.system());
  }

  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return stores
        .pool()
        .deliver(
            stores.call(
                it ->
                    new Skips(it.streams(), name)
                        .skip(persistenceId, sequenceNr)
                        .thenApply(done -> Done.getInstance())));
  }

  /** Never ends by itself. Run it only once. */
  public Source<Handled<R>, NotUsed> partition(int partition, LogPosition from) {
    PartitionWork run =
        new PartitionWork(
            "%s in %s-%s".formatted(name, stores.journal().topic(), partition), failures);
    AtomicReference<LogPosition> at = new AtomicReference<>(from);
    return Restarts.<Handled<R>>forEver(
            run.name,
            () ->
                Source.completionStage(
                        stores.call(
                            it ->
                                new ReaderType(it.streams(), name, partition)
                                    .require(entityType)
                                    .thenApply(done -> at.get())))
                    .flatMapConcat(
                        start ->
                            reader.read(
                                filter,
                                Map.of(partition, new Start(start, 0)),
                                Reach.LIVE_WITH_PROGRESS,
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

  private CompletionStage<Handled<R>> handle(PartitionWork run, Found found) {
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
    private final PartitionWork run;
    private final Found found;
    private final StreamId id;
    private final Iterator<StoredEvent> events;
    private final List<R> results = new ArrayList<>();
    private final CompletableFuture<List<R>> done = new CompletableFuture<>();
    private final SharedReader.PurgeCheck purge;
    private StoredEvent event;
    private long pauseMs;
    private boolean isNoted;

    /** The attempt that is overdue; otherwise null. */
    private HandlerCalls.Call<List<R>> overdue;

    Write(PartitionWork run, Found found, List<StoredEvent> events) {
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
      HandlerCalls.Call<List<R>> call = overdue == null ? calls.run(() -> call(current)) : overdue;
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
                  overdue = Failures.cause(failure) instanceof HandlerCalls.Overdue ? call : null;
                  failed(Failures.cause(failure));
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
          PartitionWork.advice(
              stores.journal().topic(), name, id.persistenceId(), event.sequenceNr());
      pauseMs = run.failed(pauseMs, advice, cause);
      // The note comes first, so that the advice works as soon as it is shown.
      CompletionStage<?> noted =
          isNoted
              ? CompletableFuture.completedFuture(null)
              : stores.call(
                  it ->
                      new Skips(it.streams(), name).noteFailure(found.entry(), event.sequenceNr()));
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
          .call(it -> new Skips(it.streams(), name).isSkipped(found.entry(), event.sequenceNr()))
          .thenAcceptBoth(
              reader.scan(
                  found.partition(),
                  new Scan(filter.withoutValues(), before, found.after().offset(), 1)),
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
