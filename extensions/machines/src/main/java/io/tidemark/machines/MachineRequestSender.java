package io.tidemark.machines;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Implements the client side of {@code MachineRef} for one state machine type. It serializes a
 * command or query, chooses the partition from the state machine's ID, and passes the request to a
 * {@link SessionClient}, which handles retries and failover. It then turns the response into a
 * typed reply or a {@link MachineException}.
 */
final class MachineRequestSender {
  /** The timeout of one long poll of a watch, which is repeated for as long as an outage lasts. */
  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(30);

  /**
   * A command or query that is about to be sent to a state machine.
   *
   * @param idempotencyKey the idempotency key, or empty if there is none
   * @param position the log position that a local query or a watch waits for, or 0
   */
  record OutgoingRequest(
      OperationKind kind,
      String machineId,
      String idempotencyKey,
      Object message,
      long position,
      Duration timeout) {}

  /** A deserialized reply, with its serialized bytes and the log position that it reflects. */
  record Reply<R>(@Nullable R value, ByteBuffer bytes, long position) {}

  private final MachineTypeLogic<?> logic;
  private final SessionClient client;

  /** The type's topic as this node has declared it, or null in a client outside the cluster. */
  private final @Nullable TopicDeclaration declaredTopic;

  /** Describes the mismatch of partition counts that last prevented routing. */
  private volatile String partitionCountConflict = "";

  MachineRequestSender(
      MachineTypeLogic<?> logic, SessionClient client, @Nullable TopicDeclaration declaredTopic) {
    this.declaredTopic = declaredTopic;
    this.logic = logic;
    this.client = client;
  }

  String describeMachine(String machineId) {
    return "state machine '" + machineId + "' of type '" + logic.name() + "'";
  }

  /**
   * Returns the highest log position that this client has seen in the state machine's partition.
   */
  long position(String machineId) {
    return client.position(count -> MachineCall.partitionOf(machineId, count));
  }

  /** Creates the error that an actor receives in place of a null reply. */
  MachineException nullReplyException(String machineId) {
    return new MachineException(
        ErrorCode.HANDLER_FAILED,
        true,
        describeMachine(machineId)
            + " replied with null, which is no message for an actor; reply with Done");
  }

  /** Sends a request, and completes {@code result} with its reply or failure. */
  <R> void send(
      OutgoingRequest request,
      SessionOperation.Delivery delivery,
      CompletableFuture<Reply<R>> result) {
    send(request, delivery, result, result);
  }

  /**
   * Serializes and sends a request, and completes {@code result} with its reply or failure.
   *
   * @param callerFuture the future that the caller holds. Completing or cancelling it abandons the
   *     request
   */
  <R> void send(
      OutgoingRequest request,
      SessionOperation.Delivery delivery,
      CompletableFuture<Reply<R>> result,
      CompletableFuture<?> callerFuture) {
    Objects.requireNonNull(request.message(), "message");
    ByteBuffer body;
    try {
      body =
          new MachineCall(
                  request.machineId(),
                  request.idempotencyKey(),
                  logic.encodeCall(request.message()))
              .encode();
    } catch (Throwable e) {
      result.completeExceptionally(
          createException(request, ErrorCode.HANDLER_FAILED, false, e.toString()).initCause(e));
      return;
    }
    client.submit(
        new SessionOperation(
            request.kind(),
            count -> partitionFor(request.machineId(), count),
            body,
            request.position(),
            request.timeout().toNanos(),
            new SessionOperation.Callback() {
              @Override
              public SessionOperation.Delivery delivery() {
                return delivery;
              }

              @Override
              public boolean isAbandoned() {
                return callerFuture.isDone();
              }

              @Override
              public void onReply(ByteBuffer reply, long position) {
                handleResponse(request, reply, position, result);
              }

              @Override
              public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
                String explanation =
                    error == ErrorCode.INVALID_PARTITIONS ? partitionCountConflict : reason;
                result.completeExceptionally(
                    createException(request, error, outcomeUnknown, explanation));
              }
            }));
  }

  /**
   * Returns the state machine's partition, or −1 if the topic's partition count differs from the
   * one that the application has named. The session then fails the request with {@code
   * INVALID_PARTITIONS}.
   */
  private int partitionFor(String machineId, int partitionCount) {
    if (declaredTopic != null && !declaredTopic.partitions().accepts(partitionCount)) {
      partitionCountConflict = declaredTopic.describeConflict(partitionCount);
      return -1;
    }
    return MachineCall.partitionOf(machineId, partitionCount);
  }

  /** Deserializes a response, and completes {@code result} with the reply or the error in it. */
  @SuppressWarnings("unchecked")
  private <R> void handleResponse(
      OutgoingRequest request,
      ByteBuffer bytes,
      long position,
      CompletableFuture<Reply<R>> result) {
    try {
      MachineReply reply = MachineReply.decode(bytes);
      if (reply.error() == ErrorCode.NONE) {
        R value = (R) logic.decodeReply(request.message(), reply.requireValue());
        result.complete(new Reply<>(value, bytes, position));
      } else {
        result.completeExceptionally(
            createException(request, reply.error(), false, reply.reason())
                .initCause(SerializedThrowable.toException(reply.thrown())));
      }
    } catch (Throwable e) {
      // A command whose reply is unreadable has still run, so the caller must not simply repeat it.
      boolean hasRun = request.kind() == OperationKind.COMMAND;
      result.completeExceptionally(
          createException(
                  request, ErrorCode.HANDLER_FAILED, hasRun, "its reply cannot be read: " + e)
              .initCause(e));
    }
  }

  private MachineException createException(
      OutgoingRequest request, ErrorCode error, boolean isOutcomeUnknown, String reason) {
    String description =
        request.message().getClass().getSimpleName()
            + " to "
            + describeMachine(request.machineId());
    String outcome = isOutcomeUnknown ? "its outcome is unknown" : "has changed nothing";
    return new MachineException(
        error, isOutcomeUnknown, description + " failed, and " + outcome + ": " + reason);
  }

  /**
   * Runs the query once the state machine has changed at or after the log position, or after a few
   * seconds without a change. The result is empty after a timeout.
   */
  <R> CompletionStage<Optional<Reply<R>>> awaitChange(
      String machineId, Query<?, R> query, long position) {
    CompletableFuture<Reply<R>> result = new CompletableFuture<>();
    send(
        new OutgoingRequest(OperationKind.WATCH, machineId, "", query, position, WATCH_TIMEOUT),
        SessionOperation.Delivery.POOLED,
        result);
    return result.handle(
        (reply, failure) -> {
          if (failure instanceof MachineException it && it.error() != ErrorCode.REQUEST_TIMED_OUT) {
            throw new CompletionException(failure);
          }
          return Optional.ofNullable(reply);
        });
  }
}
