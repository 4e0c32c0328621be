package io.tidemark.internal.channel;

import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.wire.BrokerMessage;
import java.util.function.Consumer;

/**
 * Handles the requests that arrive on a broker's client port, where applications outside of the
 * Akka cluster connect. If a method throws, the request's connection is closed.
 */
public interface ClientRequestHandler {
  /** Returns the rate limits that all connections of the caller's principal share. */
  PrincipalQuota quotaOf(Caller caller);

  /**
   * Handles a request to one of this broker's replicas, such as a produce or fetch request.
   *
   * @param onResponse receives exactly one response, on any thread
   */
  void handleRequest(
      Caller caller, ReplicaRequest<?> request, Consumer<ReplicaResponse> onResponse);

  /**
   * Handles a request to the broker itself, to a group coordinator or to the controller.
   *
   * @param requestBytes the encoded size of the request
   * @param onResponse receives exactly one response, on any thread
   */
  void handleRequest(
      Caller caller, BrokerMessage request, int requestBytes, Consumer<Object> onResponse);
}
