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

  /**
   * @param diskFull why the disk takes no records; null if it does
   */
  void read(ReplicaEffect.ReadBackup read, String diskFull, ActorContext<ReplicaMessage> context) {
    if (read.begins() != null) {
      source = new RestoredLog(catalogs, read.begins(), partition);
    }
    RestoredLog log = source;
    ActorRef<ReplicaMessage> self = context.getSelf();
    if (diskFull != null) {
      self.tell(new Read(new ReplicaInput.BackupRead(read.requestId(), null, diskFull, false)));
      return;
    }
    context
        .getSystem()
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig(DISPATCHER))
        .execute(() -> self.tell(new Read(ReplicaInput.BackupRead.of(read, log))));
  }
}
