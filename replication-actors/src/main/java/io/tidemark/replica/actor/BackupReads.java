package io.tidemark.replica.actor;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.catalog.Catalogs;
import io.tidemark.catalog.RestoredLog;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.ReplicaInput;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.wire.ReplicaMessage;

/** Reads a backup for one replica, on threads that may wait for a store. */
public final class BackupReads {

  private static final String DISPATCHER = "tidemark.restore-dispatcher";

  record Read(ReplicaInput.BackupRead input)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  private final Catalogs catalogs;
  private final PartitionId partition;
  private RestoredLog source;

  BackupReads(Catalogs catalogs, PartitionId partition) {
    this.catalogs = catalogs;
    this.partition = partition;
  }

  void read(ReplicaEffect.ReadBackup read, ActorContext<ReplicaMessage> context) {
    if (read.begins() != null) {
      source = new RestoredLog(catalogs, read.begins(), partition);
    }
    RestoredLog log = source;
    ActorRef<ReplicaMessage> self = context.getSelf();
    context
        .getSystem()
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig(DISPATCHER))
        .execute(() -> self.tell(new Read(ReplicaInput.BackupRead.of(read, log))));
  }
}
