package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest.Register;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The topic from which a transactional outbox reads the events that it publishes. This is either
 * the replicated journal of entities or the topic of a state machine type. The interface hides the
 * difference, so that both share the code that retries events, commits transactions, and protects
 * unpublished events from compaction.
 *
 * @param <M> the type of the messages that the outbox publishes
 */
public interface OutboxLog<M> {
  /**
   * One stored event.
   *
   * @param id the entity's persistence ID, or the state machine's ID
   * @param messages deserializes the event, and invokes the application's function
   * @param isPurged checks whether a purge has dropped the event since it was read
   */
  record Event<M>(
      String id,
      long sequenceNr,
      long offset,
      Supplier<List<M>> messages,
      Supplier<CompletionStage<Boolean>> isPurged) {}

  /**
   * The events of one atomic write, with the offset at which to resume and the leader epoch of the
   * record before that offset. An entry without events reports progress past other records.
   */
  record Entry<M>(long nextOffset, int leaderEpoch, List<Event<M>> events) {}

  OutboxPartitions partitions();

  ReaderId readerId();

  /**
   * Returns the endless stream of a partition's entries after those that are already published. It
   * fails instead of skipping events if the outbox has expired. Materialize it only once.
   *
   * @param leaderEpoch the leader epoch of the record before the committed offset
   */
  Source<Entry<M>, NotUsed> read(int partition, long committedOffset, int leaderEpoch);

  /**
   * Registers the outbox, raises the offset from which compaction must keep its events, and returns
   * the resulting limit. The stage fails if the outbox is retired or has expired.
   */
  default CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return partitions()
        .updateReader(partition, new Register(readerId(), offset))
        .thenApply(registered -> registered.orElseThrow().limit());
  }

  /**
   * Returns the offset of the last record of an entity or state machine, ignoring internal records
   * such as compaction limits.
   */
  CompletionStage<Long> lastApplicationOffset(int partition);

  /** Creates the kind of exception with which this topic rejects an invalid request. */
  RuntimeException invalidRequest(String message);
}
