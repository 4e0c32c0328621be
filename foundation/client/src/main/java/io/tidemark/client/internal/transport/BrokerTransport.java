package io.tidemark.client.internal.transport;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Delivers a client's messages to the broker at a {@code host:port}, either through its port for
 * other nodes or through the broker's client port. Messages can be lost, so callers must retry.
 */
public interface BrokerTransport {
  void tell(String address, BrokerMessage message);

  /**
   * Sends a request to a broker and returns the response. The stage fails with {@link
   * java.util.concurrent.TimeoutException} after the timeout, or with {@link NoResponseException}
   * if the broker is known to be unavailable.
   *
   * @param createRequest builds the request from the reference to which the broker responds
   */
  <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout);

  /** Sends a request to the broker's replica of its partition. */
  void tellReplica(String address, ReplicaMessage.Ask ask);

  /**
   * Returns a number that changes whenever a connection to the broker closes, so that requests may
   * be lost. A transport that responds to such requests with an error always returns 0.
   */
  default long messageLossCount(String address) {
    return 0;
  }

  /** Closes the connections that this transport owns. Those of the actor system stay open. */
  default void close() {}

  /** Returns the {@code host:port} of the data ports that fail although their nodes run. */
  default List<String> blockedDataPorts() {
    return List.of();
  }
}
