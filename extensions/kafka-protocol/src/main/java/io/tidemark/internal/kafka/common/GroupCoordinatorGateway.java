package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests from the Kafka API handlers to the consumer group coordinator on this node.
 *
 * <p>Every request gets exactly one response, because a missing response would block all later ones
 * on the client's connection. If the coordinator does not reply in time, the response is {@code
 * NOT_COORDINATOR}, which makes the client look up the coordinator again and retry.
 */
public final class GroupCoordinatorGateway {
  /**
   * How long to wait for a response. This is longer than a healthy coordinator takes to write to
   * its log.
   */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final BrokerApi broker;

  public GroupCoordinatorGateway(BrokerApi broker) {
    this.broker = broker;
  }

  public void send(Caller caller, GroupRequest request, Consumer<GroupResponse> onResponse) {
    send(caller, request, DEFAULT_TIMEOUT, onResponse);
  }

  public void send(
      Caller caller, GroupRequest request, Duration timeout, Consumer<GroupResponse> onResponse) {
    if (asksForPartitions(request) && broker.image().backups().pausesSideEffects()) {
      // The original cluster's consumers may be processing the same records. Clients retry this.
      onResponse.accept(
          request.errorResponse(
              ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
              "consumer groups are paused until the restore is finished"));
      return;
    }
    if (isDeletion(request) && !caller.isWaiting().getAsBoolean()) {
      // The client may have repeated the request, and the group may have committed offsets since.
      onResponse.accept(
          request.errorResponse(ErrorCode.REQUEST_TIMED_OUT, "the client has disconnected"));
      return;
    }
    // Completing this future cancels its timeout, which would otherwise keep the request in memory.
    CompletableFuture<GroupResponse> firstResponse = new CompletableFuture<>();
    firstResponse
        .thenAccept(onResponse)
        .exceptionally(
            failure -> {
              EscapingLogger.of(GroupCoordinatorGateway.class)
                  .error("Cannot pass a coordinator's answer to a Kafka client", failure);
              return null;
            });
    broker.sendToGroupCoordinator(caller, request, firstResponse::complete);
    firstResponse.completeOnTimeout(
        request.errorResponse(ErrorCode.NOT_COORDINATOR, "the coordinator does not answer"),
        timeout.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  private static boolean isDeletion(GroupRequest request) {
    return request instanceof GroupRequest.DeleteGroup
        || request instanceof GroupRequest.DeleteOffsets;
  }

  private static boolean asksForPartitions(GroupRequest request) {
    return request instanceof GroupRequest.JoinGroup
        || request instanceof GroupRequest.ConsumerHeartbeat;
  }

  public CompletableFuture<GroupResponse> send(Caller caller, GroupRequest request) {
    CompletableFuture<GroupResponse> response = new CompletableFuture<>();
    send(caller, request, response::complete);
    return response;
  }

  /** Returns the coordinator's explanation of a failure, or null for any other response. */
  public static @Nullable String errorMessageOf(GroupResponse response) {
    return response instanceof GroupResponse.Failed failed ? failed.message() : null;
  }
}
