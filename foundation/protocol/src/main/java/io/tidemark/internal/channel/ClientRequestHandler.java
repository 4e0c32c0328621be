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
  PrincipalQuota quotaOf(Caller caller);

  /**
   * @param answer receives exactly one answer, on any thread
   */
  void ask(Caller caller, ReplicaRequest<?> request, Consumer<ReplicaResponse> answer);

  /**
   * @param bytes the size of the request
   * @param answer receives exactly one answer, on any thread
   */
  void ask(Caller caller, BrokerMessage request, int bytes, Consumer<Object> answer);
}
