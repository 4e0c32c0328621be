package io.tidemark.entities.internal.handler;

import akka.Done;
import akka.NotUsed;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.handler.EventRetrier.Outcome;
import io.tidemark.entities.internal.handler.EventRetrier.Status;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.SkippedEventStore;
import io.tidemark.internal.readers.ReaderId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Reads the events of one entity type from the replicated journal, and passes them in order to the
 * application's handler in an outbox.
 *
 * <p>Each journal partition has its own stream, which emits the handler's results together with the
 * position that the caller can store as its offset. If the handler fails, only that partition
 * waits, until a retry succeeds, an operator skips the event, or a purge drops the entity's unread
 * events.
 *
 * @param <R> the handler's result for an event
 */
public final class EventHandlerRunner<E, R> {
  /** How long an invocation of the handler may run before it is reported as failing. */
  public static final Duration HANDLER_TIME_LIMIT = Duration.ofSeconds(30);

  /**
   * The handler's results for one record, and the position after that record. Without results, it
   * may only report progress past records that do not match.
   */
  public record HandledRecord<R>(int partition, LogPosition nextPosition, List<R> results) {}

  private final JournalStores stores;
  private final SharedJournalReader reader;
  private final String name;
  private final ReaderId readerId;
  private final ScanFilter filter;
  private final boolean skipsMigrated;
  private final Function<EventEnvelope<E>, CompletionStage<R>> handler;
  private final EventEnvelopeFactory envelopes;
  private final SerialHandlerInvoker invoker;

  /**
   * Creates a runner for the events of one entity type.
   *
   * @param name the name that operators see, such as {@code outbox/orders}
   */
  public EventHandlerRunner(
      JournalStores stores,
      String name,
      String entityType,
      JournalPluginSettings plugin,
      Function<EventEnvelope<E>, CompletionStage<R>> handler) {
    this.stores = stores;
    this.reader = SharedJournalReader.of(stores);
    this.name = name;
    IndexKey selection = IndexKey.type(StreamId.Kind.EVENTS, entityType);
    this.readerId = selection.readerId(name);
    this.skipsMigrated = plugin.skipsMigrated();
    this.filter = ScanFilter.of(selection).forReader(readerId);
    this.handler = handler;
    this.envelopes = new EventEnvelopeFactory(stores.system(), plugin);
    this.invoker = new SerialHandlerInvoker(stores.applicationPool(), HANDLER_TIME_LIMIT);
  }

  public ReaderId readerId() {
    return readerId;
  }

  public SerialHandlerInvoker invoker() {
    return invoker;
  }

  /** Stores an operator's decision to skip an event at which the handler keeps failing. */
  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return stores
        .applicationPool()
        .deliver(
            stores.call(
                started ->
                    new SkippedEventStore(started.partitions(), name)
                        .skip(persistenceId, sequenceNr)
                        .thenApply(done -> Done.getInstance())));
  }

  /** Returns the endless stream of one partition's results. Materialize it only once. */
  public Source<HandledRecord<R>, NotUsed> partitionSource(
      int partition, LogPosition startPosition) {
    EventRetrier retrier =
        new EventRetrier(stores.system(), invoker, name, stores.journal().topic(), partition);
    AtomicReference<LogPosition> position = new AtomicReference<>(startPosition);
    return ReaderRestarter.<HandledRecord<R>>restartUnlessRefused(
            retrier.name,
            () ->
                reader.read(
                    filter,
                    Map.of(
                        partition,
                        new QueryStartPosition(Objects.requireNonNull(position.get()), 0)),
                    QueryMode.LIVE_WITH_PROGRESS,
                    () -> scanResult -> handleScanResult(retrier, scanResult)))
        .map(
            handled -> {
              position.set(handled.nextPosition());
              return handled;
            })
        .watchTermination(
            (started, ended) -> {
              ForeignStages.detach(ended).whenComplete((done, failure) -> retrier.stop());
              return started;
            });
  }

  /**
   * Passes the events of a scanned record to the handler. A scan result without a record only
   * advances the position.
   */
  private CompletionStage<HandledRecord<R>> handleScanResult(
      EventRetrier retrier, ScanResult scanResult) {
    ScannedRecord record = scanResult.record();
    CompletionStage<List<R>> results;
    if (record == null) {
      results = CompletableFuture.completedFuture(List.of());
    } else {
      results =
          reader
              .loadEvents(record, skipsMigrated)
              .thenCompose(events -> handleAtomicWrite(retrier, scanResult, events));
    }
    return results.thenApply(
        values -> new HandledRecord<>(scanResult.partition(), scanResult.nextPosition(), values));
  }

  /**
   * Handles the events of one atomic write in order. A purge discards the results of all of them.
   */
  private CompletionStage<List<R>> handleAtomicWrite(
      EventRetrier retrier, ScanResult scanResult, List<StoredEvent> events) {
    StreamId id = scanResult.requireRecord().id();
    SharedJournalReader.PurgeCheck purgeCheck =
        reader.newPurgeCheck(id, scanResult.purgeCheckedOffset(), readerId);
    List<R> results = new ArrayList<>();
    CompletionStage<Boolean> purged = CompletableFuture.completedFuture(false);
    for (StoredEvent storedEvent : events) {
      JournalEvent event = new JournalEvent(retrier, scanResult, purgeCheck, storedEvent);
      purged =
          purged.thenCompose(
              isPurged -> {
                if (isPurged) {
                  return CompletableFuture.completedFuture(true);
                }
                return retrier
                    .deliver(id.persistenceId(), storedEvent.sequenceNr(), event)
                    .thenApply(
                        outcome -> {
                          results.addAll(outcome.results());
                          return outcome.isPurged();
                        });
              });
    }
    return purged.thenApply(isPurged -> isPurged ? List.of() : results);
  }

  private final class JournalEvent implements EventRetrier.Event<R> {
    private final EventRetrier retrier;
    private final ScanResult scanResult;
    private final SharedJournalReader.PurgeCheck purgeCheck;
    private final StoredEvent storedEvent;

    JournalEvent(
        EventRetrier retrier,
        ScanResult scanResult,
        SharedJournalReader.PurgeCheck purgeCheck,
        StoredEvent storedEvent) {
      this.retrier = retrier;
      this.scanResult = scanResult;
      this.purgeCheck = purgeCheck;
      this.storedEvent = storedEvent;
    }

    @Override
    public CompletionStage<Outcome<R>> handle() {
      return stores
          .applicationPool()
          .deliver(purgeCheck.isPurged())
          .thenCompose(this::handleUnlessPurged);
    }

    private CompletionStage<Outcome<R>> handleUnlessPurged(boolean isPurged) {
      List<R> results = new ArrayList<>();
      CompletionStage<?> invocations = CompletableFuture.completedFuture(null);
      if (!isPurged && !retrier.isStopped()) {
        // An event adapter can turn one stored event into several.
        for (EventEnvelope<E> envelope :
            envelopes.<E>withSequenceOffset(scanResult.requireRecord().id(), storedEvent)) {
          invocations =
              invocations.thenCompose(before -> handler.apply(envelope)).thenAccept(results::add);
        }
      }
      return invocations.thenApply(ended -> new Outcome<>(results, isPurged));
    }

    @Override
    public CompletionStage<?> recordFailure() {
      return stores.call(
          started ->
              new SkippedEventStore(started.partitions(), name)
                  .recordFailure(scanResult.requireRecord(), storedEvent.sequenceNr()));
    }

    @Override
    public CompletionStage<Status> readStatus() {
      // Scan the event's record again. If the scan no longer returns it, its entity was purged.
      LogPosition recordPosition =
          new LogPosition(
              scanResult.nextPosition().journal(), scanResult.requireRecord().offset(), -1);
      ScanRequest request =
          new ScanRequest(
              filter.withoutValues(), recordPosition, scanResult.nextPosition().offset(), 1);
      return stores
          .call(
              started ->
                  new SkippedEventStore(started.partitions(), name)
                      .isSkipped(scanResult.requireRecord(), storedEvent.sequenceNr()))
          .thenApply(isSkipped -> isSkipped ? Status.SKIPPED : Status.PENDING)
          .thenCombine(
              reader.scan(scanResult.partition(), request),
              (status, page) -> page.entries().isEmpty() ? Status.PURGED : status);
    }
  }
}
