package io.tidemark.replica.actor;

import akka.actor.typed.ActorRef;
import io.tidemark.protocol.PartitionId;
import io.tidemark.wire.ReplicaMessage;

/** Finds the replica of a partition on any broker. */
@FunctionalInterface
public interface PeerLocator {

  /**
   * The replica sends its answer to {@code replyTo}. If it cannot be reached, no answer arrives.
   */
  void locate(PartitionId partition, int broker, ActorRef<ReplicaMessage.Located> replyTo);
}
