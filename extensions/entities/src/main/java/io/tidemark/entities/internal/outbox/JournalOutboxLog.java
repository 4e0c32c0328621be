package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.hosting.JournalOutboxClient;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.entities.internal.reader.SharedJournalReader.PurgeCheck;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.readers.ReaderId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets a transactional outbox read the events of Akka Persistence entities from the replicated
 * journal, in order to publish them to other topics. It determines where to resume in each
 * partition, and tells the journal which events compaction must keep because they are unpublished.
 */
public final class JournalOutboxLog<E, M> implements OutboxLog<M> {
  private final JournalOutboxClient partitions;
  private final SharedJournalReader journal;
  private final ReaderId readerId;
  private final ScanFilter filter;
  private final boolean skipsMigrated;
  private final EventEnvelopeFactory envelopes;
  private final Function<EventEnvelope<E>, List<M>> toMessages;

  public JournalOutboxLog(
      ActorSystem<?> system,
      JournalPluginSettings plugin,
      JournalOutboxClient partitions,
      String entityType,
      Function<EventEnvelope<E>, List<M>> toMessages) {
    IndexKey selection = IndexKey.type(StreamId.Kind.EVENTS, entityType);
    this.partitions = partitions;
    this.journal = SharedJournalReader.of(JournalStores.of(system, plugin));
    this.readerId = selection.readerId(partitions.reader());
    this.filter = ScanFilter.of(selection).forReader(readerId);
    this.skipsMigrated = plugin.skipsMigrated();
    this.envelopes = new EventEnvelopeFactory(system, plugin);
    this.toMessages = toMessages;
  }

  @Override
  public OutboxPartitions partitions() {
    return partitions;
  }

  @Override
  public ReaderId readerId() {
    return readerId;
  }

  @Override
  public CompletionStage<Long> lastApplicationOffset(int partition) {
    return journal
        .scan(partition, ScanRequest.positionCheck(LogPosition.START))
        .thenApply(ScanPage::lastEntry);
  }

  @Override
  public RuntimeException invalidRequest(String message) {
    return new JournalException(ErrorCode.INVALID_REQUEST, message);
  }

  @Override
  public Source<Entry<M>, NotUsed> read(int partition, long committedOffset, int leaderEpoch) {
    var committed = new LogPosition(0, committedOffset, leaderEpoch);
    return Source.completionStage(findStartPosition(partition, committed))
        .map(start -> Map.of(partition, new QueryStartPosition(start, 0)))
        .flatMapConcat(
            start -> journal.read(filter, start, QueryMode.LIVE_WITH_PROGRESS, () -> this::load));
  }

  /**
   * Returns where to resume. If the journal has lost published events, for example in a restore,
   * this is where the old and new logs diverge. If the consumer group has lost its offsets, it is
   * the compaction limit, below which everything has been published.
   */
  private CompletionStage<LogPosition> findStartPosition(int partition, LogPosition committed) {
    return journal
        .scan(partition, ScanRequest.positionCheck(committed))
        .thenCombine(
            // A limit never decreases, so setting it to 0 returns the current limit.
            setCompactionLimit(partition, 0),
            (page, limit) ->
                limit > page.next().offset() ? new LogPosition(0, limit, -1) : page.next());
  }

  /** Loads the events of a scanned record. A scan result without a record only reports progress. */
  private CompletionStage<Entry<M>> load(ScanResult scanned) {
    LogPosition next = scanned.nextPosition();
    ScannedRecord record = scanned.record();
    if (record == null) {
      return CompletableFuture.completedFuture(new Entry<>(next.offset(), next.epoch(), List.of()));
    }
    PurgeCheck purge = journal.newPurgeCheck(record.id(), scanned.purgeCheckedOffset(), readerId);
    return journal
        .loadEvents(record, skipsMigrated)
        .thenApply(stored -> stored.stream().map(it -> toEvent(record, it, purge)).toList())
        .thenApply(events -> new Entry<>(next.offset(), next.epoch(), events));
  }

  private Event<M> toEvent(ScannedRecord record, StoredEvent stored, PurgeCheck purge) {
    // An event adapter can turn one stored event into several.
    Supplier<List<M>> messages =
        () ->
            envelopes.<E>withSequenceOffset(record.id(), stored).stream()
                .flatMap(envelope -> toMessages.apply(envelope).stream())
                .toList();
    String id = record.id().persistenceId();
    return new Event<>(id, stored.sequenceNr(), record.offset(), messages, purge::isPurged);
  }
}
