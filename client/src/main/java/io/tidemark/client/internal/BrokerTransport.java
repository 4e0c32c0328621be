package io.tidemark.client.internal;

import akka.actor.typed.ActorRef;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** How a client's messages reach the broker at a {@code host:port}. They can be lost. */
public interface BrokerTransport {
  void tell(String address, BrokerMessage message);

  /**
   * Fails with a {@link java.util.concurrent.TimeoutException}, or with {@link
   * NoResponseException}.
   */
  <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> question, Duration timeout);

  /** Returns false, and sends nothing, when the request must go to the replica's own actor. */
  boolean tellReplica(String address, ReplicaMessage.Ask ask);
}
