package io.tidemark.client;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Rejects the removal of a state machine type that has {@link UnfinishedMessages}, because other
 * state machines would wait for their outcome forever. A type can only be removed when no node runs
 * it, so no leader knows about its messages. This class therefore reads the type's log, one
 * partition at a time. The controller checks that no node runs the type from before this search
 * until the deletion, so no message can be added meanwhile.
 */
final class MachineTypeRemovalCheck {
  private final PartitionReaderFactory readers;
  private final String type;
  private final String topic;
  private final int partitionCount;

  MachineTypeRemovalCheck(PartitionReaderFactory readers, String type, TopicDescription topic) {
    this.readers = readers;
    this.type = type;
    this.topic = topic.topic();
    this.partitionCount = topic.partitions().size();
  }

  /**
   * Checks all partitions, and fails with {@link TopicException} if the type must not be removed.
   */
  CompletionStage<Done> run() {
    return checkPartitionsFrom(0);
  }

  private CompletionStage<Done> checkPartitionsFrom(int partition) {
    if (partition == partitionCount) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return readers
        .openLeaderReader(topic, partition)
        .thenCompose(
            reader ->
                findRejectionReason(reader, partition).whenComplete((it, failure) -> reader.stop()))
        .thenCompose(
            rejectionReason ->
                rejectionReason.isPresent()
                    ? reject(ErrorCode.INVALID_REQUEST, rejectionReason.get())
                    : checkPartitionsFrom(partition + 1));
  }

  /** Reads one partition, and returns the reason why it prevents the removal, if there is one. */
  private CompletionStage<Optional<String>> findRejectionReason(
      PartitionReader reader, int partition) {
    UnfinishedMessages messages = new UnfinishedMessages(type);
    return reader
        .earliest()
        .thenCompose(
            start ->
                reader
                    .latest()
                    .thenCompose(
                        endOffset -> scan(reader, partition, start, endOffset, messages::apply)))
        .thenApply(done -> messages.describeProblem());
  }

  /**
   * Fetches the batches from offset {@code fromOffset} until {@code endOffset} is reached, and
   * passes their records to {@code visitor}.
   */
  private CompletionStage<Done> scan(
      PartitionReader reader,
      int partition,
      long fromOffset,
      long endOffset,
      Consumer<Record> visitor) {
    if (fromOffset >= endOffset) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return reader
        .fetch(fromOffset)
        .thenCompose(
            fetched -> {
              long nextOffset = fromOffset;
              for (RecordBatch batch : RecordBatches.parse(fetched.records())) {
                if (!batch.isControl()) {
                  batch.records().forEach(visitor);
                }
                nextOffset = batch.nextOffset();
              }
              if (nextOffset > fromOffset) {
                return scan(reader, partition, nextOffset, endOffset, visitor);
              }
              return reject(
                  ErrorCode.REQUEST_TIMED_OUT,
                  "partition %s returned no records during the search for unfinished messages. Try again"
                      .formatted(partition));
            });
  }

  private <T> CompletionStage<T> reject(ErrorCode error, String reason) {
    return CompletableFuture.failedFuture(
        new TopicException(
            error, topic, "machine type '%s' cannot be removed: %s".formatted(type, reason)));
  }
}
