package io.tidemark.internal.replica.actor;

import io.tidemark.internal.wire.ReplicaMessage;

/** The replicas on other brokers. */
@FunctionalInterface
public interface RemoteReplicas {
  /** Sends a request to the broker's replica of its partition. It can be lost. */
  void ask(int broker, ReplicaMessage.Ask request);
}
