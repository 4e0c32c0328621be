package io.tidemark.internal.backup.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one replica's uploads to the object store, and its listings of that store. They run on the
 * threads of {@link NodeObjectStore}, so a slow store cannot block replication, and their results
 * return to the replica's actor as messages.
 */
final class ArchiveAccess {

  private final ActorContext<ReplicaMessage> context;
  private final @Nullable NodeObjectStore archive;
  private final PartitionId partition;
  private final LogAccess log;
  private final Consumer<Throwable> failureListener;
  private volatile boolean closed;

  /**
   * Creates the access for the replica whose actor has this context.
   *
   * @param archive null on a node without a store
   * @param failureListener receives the failures of tasks, because they may reveal damaged files
   */
  ArchiveAccess(
      ActorContext<ReplicaMessage> context,
      @Nullable NodeObjectStore archive,
      PartitionId partition,
      LogAccess log,
      Consumer<Throwable> failureListener) {
    this.context = context;
    this.archive = archive;
    this.partition = partition;
    this.log = log;
    this.failureListener = failureListener;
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
            new ReplicaBackups.Completed(() -> complete(task, progress, failure)));
  }

  /** Reports the failure of a task, if any, and returns its result. This runs inside the actor. */
  private ReplicaInput complete(
      ArchiveTask task, @Nullable ArchiveProgress progress, @Nullable Throwable failure) {
    if (failure != null) {
      failureListener.accept(failure);
    }
    return new ArchiveTaskCompleted(task, progress, reasonOf(failure));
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
