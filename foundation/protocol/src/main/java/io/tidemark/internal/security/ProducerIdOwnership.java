package io.tidemark.internal.security;

import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.record.RecordBatch;

/**
 * Prevents a client from writing with another principal's producer ID. Such a write could use up a
 * sequence number, so that the real producer's next batch would be dropped as a duplicate.
 *
 * <p>Each producer ID therefore contains a hash of the principal to which it was issued, and the
 * broker compares that hash on every write from an external client. Nodes and the application in
 * the broker's own process are trusted.
 */
public final class ProducerIdOwnership {
  private ProducerIdOwnership() {}

  /** Returns whether the caller may use the producer ID in the request's batch, if it has one. */
  static boolean mayWrite(Caller caller, ProduceRequest request) {
    if (caller.kind() != Caller.Kind.CLIENT) {
      return true;
    }
    // Checking the first batch is enough, because the leader rejects a request with further
    // batches.
    long producerId = RecordBatch.peekProducerId(request.batches());
    return producerId < 0 || ProducerIds.principalOf(producerId) == caller.principalHash();
  }

  /**
   * Embeds the hash of the caller's principal in a newly issued producer ID. Other responses are
   * returned unchanged.
   */
  static ControllerResponse bindToCaller(Caller caller, ControllerResponse response) {
    if (response instanceof ProducerIdGiven given) {
      return new ProducerIdGiven(
          given.error(), ProducerIds.of(caller.principalHash(), given.producerId()));
    }
    return response;
  }

  /**
   * Sets the authenticated principal in a request for a transactional producer's ID, overwriting
   * whatever the client has claimed.
   */
  @SuppressWarnings("unchecked") // The result has the type of the request.
  public static <A extends ReplicaResponse> ReplicaRequest<A> withCallerPrincipal(
      Caller caller, ReplicaRequest<A> request) {
    if (request instanceof CoordinatorRequest forwarded
        && forwarded.body() instanceof InitProducer init) {
      return (ReplicaRequest<A>)
          new CoordinatorRequest(forwarded.partition(), init.withPrincipal(caller.principalHash()));
    }
    return request;
  }
}
