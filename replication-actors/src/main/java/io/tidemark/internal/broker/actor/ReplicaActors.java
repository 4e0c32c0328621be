package io.tidemark.internal.broker.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The broker's children: one actor for each replica that runs on this node. Only the broker's actor
 * uses this class, so a replica receives the broker's messages in the order of their sending.
 */
final class ReplicaActors {
  /** Tells the broker that a replica's actor has terminated. */
  record Terminated(PartitionId partition) implements BrokerMessage.Local {}

  private final ActorContext<BrokerMessage> context;
  private final ReplicaFactory factory;
  private final Map<PartitionId, ActorRef<ReplicaMessage>> children = new HashMap<>();

  /** What to run when the last replica has stopped, or null until {@link #stopAll}. */
  private @Nullable Runnable onAllStopped;

  ReplicaActors(ActorContext<BrokerMessage> context, ReplicaFactory factory) {
    this.context = context;
    this.factory = factory;
  }

  /** Sends a message to a replica, and starts the replica first if it is not running. */
  void startAndTell(PartitionId partition, ReplicaMessage message) {
    if (onAllStopped == null) {
      children.computeIfAbsent(partition, this::spawn).tell(message);
    }
  }

  /** Sends a message to a replica, or drops it if the replica is not running. */
  void tell(PartitionId partition, ReplicaMessage message) {
    ActorRef<ReplicaMessage> replica = children.get(partition);
    if (replica != null) {
      replica.tell(message);
    }
  }

  boolean isRunning(PartitionId partition) {
    return children.containsKey(partition);
  }

  private ActorRef<ReplicaMessage> spawn(PartitionId partition) {
    ActorRef<ReplicaMessage> replica =
        context.spawn(
            ActorFailurePolicy.OWNER_DECIDES.supervise(
                factory.create(partition, context.getSelf())),
            partition.toString(),
            DispatcherSelector.fromConfig("tidemark.dispatcher"));
    context.watchWith(replica, new Terminated(partition));
    return replica;
  }

  /** Stops all replicas for good, and runs the callback when they have terminated. */
  void stopAll(Runnable callback) {
    onAllStopped = callback;
    children.values().forEach(replica -> replica.tell(new PartitionReplica.Stop()));
    reportIfAllStopped();
  }

  void handleTerminated(Terminated terminated) {
    children.remove(terminated.partition());
    reportIfAllStopped();
  }

  private void reportIfAllStopped() {
    if (onAllStopped != null && children.isEmpty()) {
      onAllStopped.run();
    }
  }
}
