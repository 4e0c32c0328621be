package io.tidemark.internal.backup.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes one replica's work on the object store. Uploads and listings run on the threads of
 * {@link NodeObjectStore}, so a slow store cannot block replication, and their results return to
 * the replica's actor as messages. The downloads of a restore are left to {@link
 * ReplicaBackupReader}.
 */
final class StoreReplicaBackups implements ReplicaBackups {
  private final ActorContext<ReplicaMessage> context;
  private final PartitionId partition;
  private final LogAccess log;
  private final @Nullable NodeObjectStore objectStore;
  private final Consumer<Throwable> failureListener;
  private final ReplicaBackupReader backup;
  private volatile boolean closed;

  /**
   * Creates the instance for the replica whose actor has this context.
   *
   * @param store the store to upload to; null on a node without one
   * @param failureListener receives the failures of tasks, because they may reveal damaged files
   */
  StoreReplicaBackups(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      @Nullable NodeObjectStore store,
      BackupCatalogProvider catalogs,
      Consumer<Throwable> failureListener) {
    this.context = context;
    this.partition = partition;
    this.log = log;
    this.objectStore = store;
    this.failureListener = failureListener;
    backup = new ReplicaBackupReader(catalogs, partition);
  }

  @Override
  public void execute(ReplicaEffect.Maintenance effect) {
    if (effect instanceof RunArchiveTask run) {
      startTask(run.task());
    } else if (effect instanceof ReplicaEffect.ReadBackup read) {
      backup.startRead(read, context);
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  /** Starts an upload or a listing of the partition's objects. */
  private void startTask(ArchiveTask task) {
    NodeObjectStore store = objectStore;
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
            source,
            batches -> task.run(batches, store.folderOf(partition), clock.timestampForExpiryMs())),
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

  /**
   * Describes a failure. For a store failure, this uses the outer message, because it names the
   * object and the root cause may not.
   */
  private static @Nullable String reasonOf(@Nullable Throwable failure) {
    if (failure == null) {
      return null;
    }
    return FailureCauses.unwrap(failure) instanceof ObjectStoreException storeFailure
        ? storeFailure.getMessage()
        : LogAccess.reasonOf(failure);
  }

  @Override
  public void maybeReleaseReadAhead(boolean hasRestoreTurn) {
    backup.maybeReleaseReadAhead(hasRestoreTurn);
  }

  @Override
  public void close() {
    // Makes running uploads fail at their next read of the log.
    closed = true;
    backup.close();
  }
}
