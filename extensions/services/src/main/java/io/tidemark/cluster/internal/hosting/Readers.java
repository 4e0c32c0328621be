package io.tidemark.cluster.internal.hosting;

import akka.Done;
import akka.pattern.Patterns;
import io.tidemark.client.GroupException;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.Stages;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.Registration.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Retires and resumes outboxes and projections in all partitions that they read. It needs none of
 * the application's code, so an operator can use it after the reader's release was rolled back. Its
 * operations can be repeated after a failure, and return whether the reader is known.
 */
public record Readers(Node node) {

  /** How often to try deleting an outbox's consumer group, which its consumers must first leave. */
  private static final int DELETE_ATTEMPTS = 120;

  private static final Duration DELETE_BACKOFF = Duration.ofMillis(250);

  private static final Set<ErrorCode> IN_USE =
      Set.of(ErrorCode.NON_EMPTY_GROUP, ErrorCode.INVALID_REQUEST);

  /** Retires or resumes a projection, whichever journals hold its events and its offsets. */
  public CompletionStage<Boolean> setProjectionStatus(String name, Status status) {
    List<NodeJournal> journals = Services.of(node).journals().all();
    CompletionStage<Boolean> registered =
        anyOf(journals, it -> setStatus(it, ReaderId.PROJECTION_PREFIX + name, status));
    if (status != Status.RETIRED) {
      return registered;
    }
    return registered.thenCompose(
        isRegistered ->
            anyOf(journals, it -> new ProjectionStore(it).retire(name))
                .thenApply(hasOffsets -> isRegistered || hasOffsets));
  }

  /** Retires or resumes an outbox. Retiring it also deletes its consumer group. */
  public CompletionStage<Boolean> setOutboxStatus(OutboxPartitions outbox, Status status) {
    var request = new ReaderRequest.SetStatus(outbox.reader(), status);
    CompletionStage<Boolean> registered =
        anyOf(
            IntStream.range(0, outbox.partitionCount()).boxed().toList(),
            partition -> outbox.updateReader(partition, request).thenApply(Optional::isPresent));
    if (status != Status.RETIRED) {
      return registered;
    }
    return registered.thenCompose(
        isKnown ->
            deleteGroup(outbox.groupId(), outbox.topic(), DELETE_ATTEMPTS)
                .thenApply(done -> isKnown));
  }

  private static CompletionStage<Boolean> setStatus(
      JournalPartitions journal, String reader, Status status) {
    var request = new ReaderRequest.SetStatus(reader, status);
    return anyOf(
        IntStream.range(0, journal.journal().partitions()).boxed().toList(),
        partition -> journal.updateReader(partition, request).thenApply(Optional::isPresent));
  }

  private static <T> CompletionStage<Boolean> anyOf(
      List<T> elements, Function<T, CompletionStage<Boolean>> operation) {
    return Stages.traverse(elements, operation).thenApply(results -> results.contains(true));
  }

  /**
   * Deletes an outbox's consumer group with its offsets, and retries while the group still has
   * members. It succeeds if the group does not exist.
   */
  private CompletionStage<Done> deleteGroup(String group, String topic, int remainingAttempts) {
    var admin = node.client().admin();
    // An outbox's group cannot be deleted while it has offsets, to protect it from an operator's
    // cleanup. If deleting the offsets fails, so does deleting the group.
    return admin
        .deleteGroupOffsets(group, topic)
        .handle((done, failure) -> group)
        .thenCompose(admin::deleteGroup)
        .exceptionallyCompose(
            failure -> {
              if (FailureCauses.unwrap(failure) instanceof GroupException rejection) {
                if (rejection.error() == ErrorCode.GROUP_ID_NOT_FOUND) {
                  return CompletableFuture.completedFuture(Done.done());
                } else if (remainingAttempts > 1 && IN_USE.contains(rejection.error())) {
                  return ForeignStages.detach(
                      Patterns.after(
                          DELETE_BACKOFF,
                          node.system(),
                          () -> deleteGroup(group, topic, remainingAttempts - 1)));
                }
              }
              return CompletableFuture.failedFuture(failure);
            });
  }
}
