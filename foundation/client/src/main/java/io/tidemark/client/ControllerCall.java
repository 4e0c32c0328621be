package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call to the controller, of which several attempts can be open at different brokers. If it is
 * a change of the metadata, they share one {@link ChangeCall}, so that only one of them takes
 * effect. This class is thread-safe.
 */
final class ControllerCall {
  private static final ControllerAnswered OUT_OF_TIME =
      new ControllerAnswered(
          0,
          new ControllerResponse.Failed(
              ErrorCode.REQUEST_TIMED_OUT,
              "no controller has decided the change in time; it is unknown whether it was done"));

  private final ControllerRequest request;

  /** Null if the request changes nothing. */
  private final @Nullable ChangeCall change;

  ControllerCall(ControllerRequest request) {
    this.request = request;
    this.change =
        request instanceof ControllerRequest.Change it && it.needsTicket()
            ? new ChangeCall(UUID.randomUUID(), it)
            : null;
  }

  /**
   * Makes one attempt, which first gets a ticket if the call needs one.
   *
   * @param send sends a request to a broker, with a timeout
   * @param remainingTime supplies the time that is left, which is zero once the call has ended
   */
  CompletionStage<ControllerAnswered> attempt(
      BiFunction<ControllerRequest, Duration, CompletionStage<ControllerAnswered>> send,
      Supplier<Duration> remainingTime) {
    Duration timeout = remainingTime.get();
    if (!timeout.isPositive()) {
      return CompletableFuture.completedFuture(OUT_OF_TIME);
    }
    ControllerRequest sent = nextRequest();
    return send.apply(sent, timeout)
        .thenCompose(
            reply ->
                isResult(sent, reply.response())
                    ? CompletableFuture.completedFuture(reply)
                    : attempt(send, remainingTime));
  }

  private synchronized ControllerRequest nextRequest() {
    return change == null ? request : change.request();
  }

  private synchronized boolean isResult(ControllerRequest sent, ControllerResponse response) {
    return change == null || change.handleResponse(sent, response);
  }
}
