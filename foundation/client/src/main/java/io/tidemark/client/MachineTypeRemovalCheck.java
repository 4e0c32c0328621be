package io.tidemark.client;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Refuses the removal of a state machine type that has {@link UnfinishedMessages}, because other
 * state machines would wait for their outcome forever. A type can only be removed when no node runs
 * it, so no leader knows about its messages. This class therefore reads the type's log, one
 * partition at a time. The controller checks that no node runs the type from before this search
 * until the deletion, so no message can be added meanwhile.
 */
final class MachineTypeRemovalCheck {
  private final PartitionReaderFactory readers;
  private final String type;
  private final String topic;
  private final int partitions;

  MachineTypeRemovalCheck(PartitionReaderFactory readers, String type, TopicDescription topic) {
    this.readers = readers;
    this.type = type;
    this.topic = topic.topic();
    this.partitions = topic.partitions().size();
  }

  CompletionStage<Done> run() {
    return checkFrom(0);
  }

  private CompletionStage<Done> checkFrom(int partition) {
    if (partition == partitions) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return readers
        .ofLeader(topic, partition)
        .thenCompose(
            reader -> findObstacle(reader, partition).whenComplete((it, failure) -> reader.stop()))
        .thenCompose(
            obstacle ->
                obstacle.isPresent()
                    ? refuse(ErrorCode.INVALID_REQUEST, obstacle.get())
                    : checkFrom(partition + 1));
  }

  private CompletionStage<Optional<String>> findObstacle(PartitionReader reader, int partition) {
    return reader
        .earliest()
        .thenCompose(
            start ->
                reader
                    .latest()
                    .thenCompose(
                        end -> read(reader, partition, start, end, new UnfinishedMessages(type))));
  }

  private CompletionStage<Optional<String>> read(
      PartitionReader reader, int partition, long from, long end, UnfinishedMessages messages) {
    if (from >= end) {
      return CompletableFuture.completedFuture(messages.obstacle());
    }
    return reader
        .fetch(from)
        .thenCompose(
            fetched -> {
              long next = from;
              for (RecordBatch batch : RecordBatches.list(fetched.records())) {
                if (!batch.isControl()) {
                  batch.records().forEach(messages::apply);
                }
                next = batch.nextOffset();
              }
              return next > from
                  ? read(reader, partition, next, end, messages)
                  : refuse(
                      ErrorCode.REQUEST_TIMED_OUT,
                      "partition %s returned no records during the search for unfinished messages. Try again"
                          .formatted(partition));
            });
  }

  private <T> CompletionStage<T> refuse(ErrorCode error, String reason) {
    return CompletableFuture.failedFuture(
        new TopicException(
            error, topic, "machine type '%s' cannot be removed: %s".formatted(type, reason)));
  }
}
