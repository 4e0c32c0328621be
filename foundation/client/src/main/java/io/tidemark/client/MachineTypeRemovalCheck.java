package io.tidemark.client;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Rejects the removal of a state machine type that has {@link UnfinishedMessages}, because other
 * state machines would wait for their outcome forever, or that has {@link UnpublishedEvents}, which
 * an outbox has promised to publish. A type can only be removed when no node runs it, so no leader
 * knows about its messages. This class therefore reads the type's log, one partition at a time. The
 * controller checks that no node runs the type from before this search until the deletion, so no
 * message can be added meanwhile.
 */
final class MachineTypeRemovalCheck {
  private final PartitionReaderFactory readers;
  private final Function<String, CompletionStage<GroupDescription>> groups;
  private final String type;
  private final String topic;
  private final int partitions;

  MachineTypeRemovalCheck(
      PartitionReaderFactory readers,
      Function<String, CompletionStage<GroupDescription>> groups,
      String type,
      TopicDescription topic) {
    this.groups = groups;
    this.readers = readers;
    this.type = type;
    this.topic = topic.topic();
    this.partitions = topic.partitions().size();
  }

  /** Checks all partitions, and fails with {@link TopicException} if the type must not be removed. */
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

  /** Reads one partition, and returns the reason why it prevents the removal, if there is one. */
  private CompletionStage<Optional<String>> findObstacle(PartitionReader reader, int partition) {
    UnfinishedMessages messages = new UnfinishedMessages(type);
    UnpublishedEvents events = new UnpublishedEvents();
    Consumer<Record> search =
        record -> {
          messages.apply(record);
          events.apply(record);
        };
    return reader
        .earliest()
        .thenCompose(
            start ->
                reader.latest().thenCompose(end -> read(reader, partition, start, end, search)))
        .thenCompose(done -> findOutboxBehind(partition, events))
        .thenApply(outbox -> messages.obstacle().or(() -> outbox));
  }

  /** Compares each outbox's committed offset with the partition's last event, and returns an error message if an outbox has not published that event. */
  private CompletionStage<Optional<String>> findOutboxBehind(
      int partition, UnpublishedEvents events) {
    CompletionStage<Optional<String>> obstacle =
        CompletableFuture.completedFuture(Optional.empty());
    for (String outbox : events.outboxesToCheck()) {
      String groupId =
          GroupRequestRules.OUTBOX_PREFIX + GroupRequestRules.machineOutboxName(outbox, topic);
      obstacle =
          obstacle.thenCombine(
              groups.apply(groupId),
              (earlier, group) -> {
                var progress = group.partitions().get(new TopicPartition(topic, partition));
                if (progress != null && progress.committed() > events.lastEvent()) {
                  return earlier;
                }
                return Optional.of(
                    ("the outbox '%s' has not published all its events. Run the type and the outbox"
                            + " until it has, or give up those events with Outbox.remove")
                        .formatted(outbox));
              });
    }
    return obstacle;
  }

  /** Fetches the batches from offset {@code from} until {@code end} is reached, and passes their records to {@code search}. */
  private CompletionStage<Done> read(
      PartitionReader reader, int partition, long from, long end, Consumer<Record> search) {
    if (from >= end) {
      return CompletableFuture.completedFuture(Done.getInstance());
    }
    return reader
        .fetch(from)
        .thenCompose(
            fetched -> {
              long next = from;
              for (RecordBatch batch : RecordBatches.list(fetched.records())) {
                if (!batch.isControl()) {
                  batch.records().forEach(search);
                }
                next = batch.nextOffset();
              }
              if (next > from) { return read(reader, partition, next, end, search); }
return refuse(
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
