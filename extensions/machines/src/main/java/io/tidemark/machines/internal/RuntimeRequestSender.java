package io.tidemark.machines.internal;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/**
 * Sends the requests that a state machine partition answers without a command or query handler,
 * such as reading a page of IDs. It exposes the callback-based session client as a {@link
 * CompletionStage}. This class is thread-safe.
 */
public record RuntimeRequestSender(
    Consumer<SessionOperation> client, Duration timeout, ExceptionFactory exceptions) {
  /** Creates the exception with which a request fails. */
  public interface ExceptionFactory {
    RuntimeException create(ErrorCode error, boolean outcomeUnknown, String message);
  }

  /**
   * Sends a request, and completes with its reply on the thread pool for application code.
   *
   * @param description describes the request at the beginning of an error message
   * @param route maps the topic's number of partitions to the request's partition
   */
  public CompletionStage<Payload> send(
      String description, OperationKind kind, MachineCall request, IntUnaryOperator route) {
    CompletableFuture<Payload> result = new CompletableFuture<>();
    SessionOperation.Callback callback =
        new SessionOperation.Callback() {
          @Override
          public SessionOperation.Delivery delivery() {
            return SessionOperation.Delivery.POOLED;
          }

          @Override
          public void onReply(ByteBuffer bytes, long position) {
            MachineReply reply = MachineReply.decode(bytes);
            if (reply.error() == ErrorCode.NONE) {
              result.complete(reply.requireValue());
            } else {
              onFailure(reply.error(), false, reply.reason());
            }
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            result.completeExceptionally(
                exceptions.create(error, outcomeUnknown, description + " failed: " + reason));
          }
        };
    client.accept(
        new SessionOperation(kind, route, request.encode(), 0, timeout.toNanos(), callback));
    return result;
  }
}
