package io.tidemark.internal.partition.actor;

import io.tidemark.internal.wire.ReplicaMessage;

/**
 * Sends requests, such as a follower's fetches, to partition replicas on other brokers, and hides
 * how those replicas are located and reached.
 */
@FunctionalInterface
public interface RemoteReplicas {
  /** Sends a request to the broker's replica of its partition. It can be lost. */
  void send(int broker, ReplicaMessage.Ask request);
}
