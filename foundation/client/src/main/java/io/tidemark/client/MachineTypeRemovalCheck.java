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
 * partition at a time. An instance serves one removal.
 */
final class MachineTypeRemovalCheck {
  private final PartitionReaderFactory readers;
  private final String type;
  private final String topic;

  /** For each partition, the offset up to which it has been read. */
  private final long[] positions;

  MachineTypeRemovalCheck(PartitionReaderFactory readers, String type, TopicDescription topic) {
    this.readers = readers;
    this.type = type;
    this.topic = topic.topic();
    this.positions = new long[topic.partitions().size()];
  }

  CompletionStage<Done> run() {
    // The type may still have been running when the first pass began, which can take long. The
    // second pass reads only what has been appended since.
    return checkFrom(0).thenCompose(done -> checkFrom(0));
  }

  private CompletionStage<Done> checkFrom(int partition) {
    if (partition == positions.length) {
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
        .thenAccept(start -> positions[partition] = Math.max(positions[partition], start))
        .thenCompose(done -> reader.latest())
        .thenCompose(end -> read(reader, partition, end, new UnfinishedMessages(type)));
  }

  private CompletionStage<Optional<String>> read(
      PartitionReader reader, int partition, long end, UnfinishedMessages messages) {
    long from = positions[partition];
    if (from >= end) {
      return CompletableFuture.completedFuture(messages.obstacle());
    }
    return reader
        .fetch(from)
        .thenCompose(
            fetched -> {
              for (RecordBatch batch : RecordBatches.list(fetched.records())) {
                if (!batch.isControl()) {
                  batch.records().forEach(messages::apply);
                }
                positions[partition] = batch.nextOffset();
              }
              return positions[partition] > from
                  ? read(reader, partition, end, messages)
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
