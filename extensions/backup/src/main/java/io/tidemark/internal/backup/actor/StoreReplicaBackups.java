package io.tidemark.internal.backup.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes one replica's work on the object store. It passes uploads to {@link ArchiveAccess}, and
 * the downloads of a restore to {@link ReplicaBackupReader}.
 */
final class StoreReplicaBackups implements ReplicaBackups {
  private final ActorContext<ReplicaMessage> context;
  private final ArchiveAccess archive;
  private final ReplicaBackupReader backup;

  /**
   * Creates the instance for the replica whose actor has this context.
   *
   * @param store the store to upload to; null on a node without one
   */
  StoreReplicaBackups(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      @Nullable NodeObjectStore store,
      BackupCatalogProvider catalogs,
      Consumer<Throwable> failureListener) {
    this.context = context;
    archive = new ArchiveAccess(context, store, partition, log, failureListener);
    backup = new ReplicaBackupReader(catalogs, partition);
  }

  @Override
  public void execute(ReplicaEffect.Maintenance effect) {
    if (effect instanceof RunArchiveTask run) {
      archive.run(run.task());
    } else if (effect instanceof ReplicaEffect.ReadBackup read) {
      backup.startRead(read, context);
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  @Override
  public void maybeReleaseReadAhead(boolean hasRestoreTurn) {
    backup.maybeReleaseReadAhead(hasRestoreTurn);
  }

  @Override
  public void close() {
    archive.close();
    backup.close();
  }
}
