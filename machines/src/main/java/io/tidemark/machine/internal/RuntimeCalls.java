package io.tidemark.machine.internal;

import io.tidemark.client.core.SessionCall;
import io.tidemark.common.ErrorCode;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.MachineReply;
import io.tidemark.machine.core.Payload;
import io.tidemark.protocol.SessionRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/** Sends the calls that the runtime of a type answers itself, without a handler. Thread-safe. */
public record RuntimeCalls(Consumer<SessionCall> client, Duration timeout, Errors errors) {
  /** Creates the exception of a failed call. */
  public interface Errors {
    RuntimeException of(ErrorCode error, boolean outcomeUnknown, String message);
  }

  /**
   * The stage completes on the application's threads.
   *
   * @param what begins the message of a failure
   * @param route maps the number of partitions to the call's partition
   */
  public CompletionStage<Payload> call(
      String what, SessionRequest.Kind kind, MachineCall call, IntUnaryOperator route) {
    CompletableFuture<Payload> result = new CompletableFuture<>();
    SessionCall.Callback callback =
        new SessionCall.Callback() {
          @Override
          public SessionCall.Delivery delivery() {
            return SessionCall.Delivery.POOLED;
          }

          @Override
          public void replied(ByteBuffer bytes, long position) {
            MachineReply reply = MachineReply.decode(bytes);
            if (reply.error() == ErrorCode.NONE) {
              result.complete(reply.value());
            } else {
              failed(reply.error(), false, reply.reason());
            }
          }

          @Override
          public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
            result.completeExceptionally(
                errors.of(error, outcomeUnknown, what + " failed: " + reason));
          }
        };
    client.accept(new SessionCall(kind, route, call.encode(), 0, timeout.toNanos(), callback));
    return result;
  }
}
