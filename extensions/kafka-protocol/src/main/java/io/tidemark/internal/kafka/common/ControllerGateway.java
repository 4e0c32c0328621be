package io.tidemark.internal.kafka.common;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.security.Caller;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a change from a Kafka admin request to the active controller, and converts the outcome
 * to a Kafka error code.
 *
 * <p>Clients often read a change back immediately, for example by describing a topic that they have
 * just created. A successful response can therefore be delayed, for up to about two seconds, until
 * this node's copy of the metadata shows the change.
 */
public final class ControllerGateway {
  private final BrokerApi broker;

  public ControllerGateway(BrokerApi broker) {
    this.broker = broker;
  }

  /**
   * Forwards a request to the controller and, if it succeeds, waits briefly until this node's
   * metadata shows the change. The result is a success either way, because the change is committed.
   */
  public CompletableFuture<ApiError> forward(Caller caller, ControllerRequest request) {
    CompletableFuture<ApiError> result = new CompletableFuture<>();
    broker.sendToControllerWithOffset(
        caller,
        request,
        (response, offset) -> {
          if (response instanceof Failed failed) {
            result.complete(new ApiError(KafkaErrors.closestTo(failed.error()), failed.message()));
          } else {
            MetadataCatchUp.awaitOffset(broker, offset, () -> result.complete(ApiError.NONE));
          }
        });
    return result;
  }

  /**
   * Returns the result of a change that is rejected without contacting the controller.
   *
   * @param message the explanation for the client, or null if the error code suffices
   */
  public static CompletableFuture<ApiError> rejection(Errors error, @Nullable String message) {
    return CompletableFuture.completedFuture(new ApiError(error, message));
  }
}
