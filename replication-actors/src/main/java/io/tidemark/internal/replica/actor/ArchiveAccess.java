package io.tidemark.internal.replica.actor;

import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.ArchiveTask;
import io.tidemark.internal.archive.RemoteLogReader;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Performs one replica's operations on the object store that holds backups and tiered records:
 * uploading the log, and reading records that are no longer on the local disk. They run on the
 * threads of {@link NodeObjectStore}, so a slow store cannot block replication, and their results
 * return to the replica's actor as messages.
 */
final class ArchiveAccess {

  /**
   * The result of an upload, a listing or a read of the log's state, as an input for the replica.
   *
   * @param failure null unless a read of the disk or the store has failed
   */
  record TaskCompleted(ReplicaInput input, @Nullable Throwable failure)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  /**
   * The response to a fetch or a timestamp search that needed the object store.
   *
   * @param failure null unless the store has failed
   */
  record ReadCompleted(long token, ReplicaResponse response, @Nullable String failure)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  /**
   * After this time, a fetch from the store returns no records, so that it does not delay the other
   * partitions in a Kafka client's fetch.
   */
  private static final long FETCH_WAIT_MS = 500;

  private static final long SEARCH_WAIT_MS = SECONDS.toMillis(20);

  private final ActorContext<ReplicaMessage> context;
  private final @Nullable NodeObjectStore archive;
  private final PartitionId partition;
  private final LogAccess log;
  private volatile boolean closed;

  /**
   * Creates the access for the replica whose actor has this context.
   *
   * @param archive null on a node without a store
   */
  ArchiveAccess(
      ActorContext<ReplicaMessage> context,
      @Nullable NodeObjectStore archive,
      PartitionId partition,
      LogAccess log) {
    this.context = context;
    this.archive = archive;
    this.partition = partition;
    this.log = log;
  }

  /** Starts an upload or a listing of the partition's objects. */
  void run(ArchiveTask task) {
    NodeObjectStore store = archive;
    if (store == null) {
      throw new IllegalStateException("a node without an object store has no uploads");
    }
    ClusterClock clock = ClusterClock.get(context.getSystem());
    BatchSource disk = log.sourceOf(task.log());
    BatchSource source =
        (from, limit, maxBytes) -> {
          var batches = disk.read(from, limit, maxBytes);
          if (closed) {
            // Do not upload these batches, because the files may belong to a new replica of the
            // partition by now.
            throw new IllegalStateException("the replica has stopped");
          }
          return batches;
        };
    context.pipeToSelf(
        store.upload(
            () -> task.run(source, store.folderOf(partition), clock.timestampForExpiryMs())),
        (progress, failure) ->
            new TaskCompleted(
                new ReplicaInput.ArchiveTaskCompleted(task, progress, reasonOf(failure)), failure));
  }

  /**
   * Starts reading the log's state at the leader's local start offset, from which a follower of a
   * tiered topic continues.
   */
  void run(ReplicaEffect.ReadTrailer read) {
    context.pipeToSelf(
        readFromStore(
            it -> it.buildInstallEvent(read.startOffset(), read.localStartOffset(), read.epoch())),
        (event, failure) ->
            new TaskCompleted(
                new ReplicaInput.TrailerRead(read.requestId(), event, reasonOf(failure)), null));
  }

  /**
   * Reads the records for a fetch from the object store. If the store is slow, the response has no
   * records.
   */
  void respond(ReplicaEffect.ReadAndRespond read) {
    context.pipeToSelf(
        readFromStore(
                it -> it.read(read.log(), read.fromOffset(), read.limitOffset(), read.maxBytes()))
            .thenApply(it -> read.responseWith(it.batches(), it.aborted()))
            .completeOnTimeout(read.emptyResponse(), FETCH_WAIT_MS, TimeUnit.MILLISECONDS),
        (response, failure) ->
            new ReadCompleted(
                read.token(),
                failure == null ? response : read.errorResponse(errorOf(failure)),
                reasonOf(failure)));
  }

  /** Searches the object store for a timestamp, and then the disk if the store has no match. */
  void respond(ReplicaEffect.SearchAndRespond search) {
    context.pipeToSelf(
        readFromStore(
                it -> it.findByTimestamp(search.log(), search.timestamp(), search.limitOffset()))
            .orTimeout(SEARCH_WAIT_MS, TimeUnit.MILLISECONDS),
        (found, failure) -> {
          if (failure == null && found == null) {
            return new FetchResponder.SearchDisk(search);
          }
          ListOffsetsResponse response =
              failure == null
                  ? search.responseWith(found)
                  : ListOffsetsResponse.failed(errorOf(failure), search.notFound().currentLeader());
          return new ReadCompleted(search.token(), response, reasonOf(failure));
        });
  }

  /** Runs a read of this partition's objects, which fails if the node has no object store. */
  private <T> CompletableFuture<T> readFromStore(
      Function<RemoteLogReader, CompletableFuture<T>> read) {
    if (archive == null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "old records are in an object store, but tidemark.backup.url is not set on this node"));
    }
    return archive.read(partition, read);
  }

  /**
   * Returns the error code for a failed read: a retriable error if the store is unreachable, and a
   * storage error if an object is lost.
   */
  private static ErrorCode errorOf(Throwable failure) {
    Throwable cause = causeOf(failure);
    boolean isTemporary =
        cause instanceof TimeoutException
            || (cause instanceof ObjectStoreException storeFailure
                && !storeFailure.isMissingOrDamaged());
    return isTemporary ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.KAFKA_STORAGE_ERROR;
  }

  private static @Nullable Throwable causeOf(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /**
   * Describes a failure. For a store failure, this uses the outer message, because it names the
   * object and the root cause may not.
   */
  private static @Nullable String reasonOf(@Nullable Throwable failure) {
    if (failure == null) {
      return null;
    }
    return causeOf(failure) instanceof ObjectStoreException storeFailure
        ? storeFailure.getMessage()
        : LogAccess.reasonOf(failure);
  }

  /** Makes running uploads fail at their next read of the log, because the replica has stopped. */
  void close() {
    closed = true;
  }
}
