package io.tidemark.channel;

import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.security.Caller;
import io.tidemark.security.Quota;
import io.tidemark.wire.BrokerMessage;
import java.util.function.Consumer;

/** Answers the requests of the client port. An exception closes the connection of the request. */
public interface ClientService {
  Quota quotaOf(Caller caller);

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
