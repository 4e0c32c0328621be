package io.tidemark.internal.broker.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;

/** Creates the behavior of one of a broker's replicas. */
@FunctionalInterface
public interface ReplicaFactory {
  Behavior<ReplicaMessage> create(PartitionId partition, ActorRef<BrokerMessage> broker);
}
