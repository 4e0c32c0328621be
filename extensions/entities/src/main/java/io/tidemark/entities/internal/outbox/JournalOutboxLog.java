package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Source;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.readers.ReaderId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lets a transactional outbox read the events of Akka Persistence entities from the replicated
 * journal, in order to publish them to other topics. It determines where to resume in each
 * partition, and tells the journal which events compaction must keep because they are unpublished.
 *
 * @param name the outbox's name in a form that is unique across journals
 */
public record JournalOutboxLog(JournalStores stores, String name, ReaderId reader)
    implements OutboxLog {
  @Override
  public ActorSystem<?> system() {
    return stores.system();
  }

  @Override
  public String topic() {
    return stores.journal().topic();
  }

  @Override
  public int partitionCount() {
    return stores.journal().partitions();
  }

  @Override
  public CompletionStage<TidemarkClient> client() {
    return stores.call(started -> CompletableFuture.completedFuture(started.client()));
  }

  @Override
  public CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return stores
        .call(
            started ->
                started
                    .partitions()
                    .runCommand(
                        partition,
                        new JournalCommand.RegisterReader(
                            reader, /* isNewInstance= */ false, offset)))
        .thenApplyAsync(JournalCommand.Result::compactionLimit, system().executionContext());
  }

  @Override
  public CompletionStage<Long> lastApplicationOffset(int partition) {
    return SharedJournalReader.of(stores)
        .scan(partition, ScanRequest.positionCheck(LogPosition.START))
        .thenApply(ScanPage::lastEntry);
  }

  /**
   * Returns the endless stream of one partition's messages, beginning after those already
   * published. Materialize it only once.
   */
  public Source<MessageBatch, NotUsed> read(
      OwnedPartition ownedPartition,
      EventHandlerRunner<?, List<ProducerRecord<ByteBuffer, ByteBuffer>>> runner) {
    return Source.completionStage(findStartPosition(ownedPartition))
        .flatMapConcat(
            start -> runner.partitionSource(ownedPartition.partition().partition(), start))
        .map(
            handled ->
                new MessageBatch(
                    handled.nextPosition().offset(),
                    handled.nextPosition().epoch(),
                    handled.results().stream().flatMap(List::stream).toList()));
  }

  /**
   * Returns where to resume. If the journal has lost published events, for example in a restore,
   * this is where the old and new logs diverge. If the consumer group has lost its offsets, it is
   * the compaction limit, below which everything has been published.
   */
  private CompletionStage<LogPosition> findStartPosition(OwnedPartition ownedPartition) {
    int partition = ownedPartition.partition().partition();
    return SharedJournalReader.of(stores)
        .scan(
            partition,
            ScanRequest.positionCheck(
                new LogPosition(0, ownedPartition.startOffset(), ownedPartition.startEpoch())))
        .thenCombine(
            // A limit never decreases, so setting it to 0 returns the current limit.
            setCompactionLimit(partition, 0),
            (page, compactionLimit) ->
                compactionLimit > page.next().offset()
                    ? new LogPosition(0, compactionLimit, -1)
                    : page.next());
  }
}
