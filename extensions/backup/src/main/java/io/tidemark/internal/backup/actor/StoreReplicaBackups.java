package io.tidemark.internal.backup.actor;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.ReceiveBuilder;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.actor.LogAccess;
import io.tidemark.internal.replica.actor.ReplicaBackups;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

public final class StoreReplicaBackups implements ReplicaBackups {
  private final ActorContext<ReplicaMessage> context;
  private final ArchiveAccess archive;
  private final ReplicaBackupReader backup;
  private final Consumer<Throwable> failureListener;

  public StoreReplicaBackups(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      @Nullable NodeObjectStore store,
      BackupCatalogProvider catalogs,
      Consumer<Throwable> failureListener) {
    this.context = context;
    this.failureListener = failureListener;
    archive = new ArchiveAccess(context, store, partition, log);
    backup = new ReplicaBackupReader(catalogs, partition);
  }

  @Override
  public void execute(ReplicaEffect.Maintenance effect) {
    if (effect instanceof RunArchiveTask run) {
      archive.run(run.task());
    } else {
      backup.startRead((ReplicaEffect.ReadBackup) effect, context);
    }
  }

  @Override
  public ReceiveBuilder<ReplicaMessage> addHandlers(
      ReceiveBuilder<ReplicaMessage> handlers,
      Function<ReplicaInput, Behavior<ReplicaMessage>> runCore) {
    return handlers
        .onMessage(
            ArchiveAccess.TaskCompleted.class,
            task -> {
              if (task.failure() != null) {
                failureListener.accept(task.failure());
              }
              return runCore.apply(task.input());
            })
        .onMessage(
            ReplicaBackupReader.ReadCompleted.class,
            read -> runCore.apply(backup.completeRead(read)));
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
