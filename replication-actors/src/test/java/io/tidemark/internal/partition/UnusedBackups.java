package io.tidemark.internal.partition;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;

/** The backups of replicas in a test that neither uploads nor restores. */
final class UnusedBackups implements ReplicaBackups.Factory, ReplicaBackups {
  @Override
  public Uploads.Factory uploads() {
    return null;
  }

  @Override
  public ReplicaBackups open(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      Consumer<Throwable> failureListener) {
    return this;
  }

  @Override
  public void execute(ReplicaEffect.Maintenance effect) {
    throw new AssertionError("unexpected " + effect);
  }
}
