package io.tidemark.client;

import akka.Done;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupChangeCall;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Finds the coordinator of a consumer group, and sends requests to it. */
final class GroupCoordinatorClient {
  private static final Duration RETRY_AFTER = Duration.ofSeconds(3);

  private final ClusterNodes nodes;
  private final RequestRetrier retrier;

  GroupCoordinatorClient(ClusterNodes nodes, RequestRetrier retrier) {
    this.nodes = nodes;
    this.retrier = retrier;
  }

  /**
   * Fetches a group's committed offsets. The stage fails with {@link GroupException} if the request
   * is rejected or times out.
   */
  CompletionStage<List<CommittedOffset>> fetchCommittedOffsets(String groupId) {
    // Kafka's clients commit a negative offset to say that they have no position.
    return send(new FetchOffsets(groupId), OffsetsFetched.class)
        .thenApply(fetched -> fetched.offsets().stream().filter(it -> it.offset() >= 0).toList());
  }

  /**
   * Commits offsets for a group without being one of its members. The stage fails with {@link
   * GroupException} if the request is rejected or times out.
   */
  CompletionStage<Done> commit(String groupId, List<CommittedOffset> offsets) {
    var request =
        new CommitOffsets(
            groupId,
            /* memberId= */ "",
            /* generation= */ 0,
            /* version= */ 0,
            /* sequence= */ 0,
            offsets);
    return change(request);
  }

  /**
   * Changes a group like {@link #send}, but with a ticket, so that no copy of the request takes
   * effect after the call has succeeded or was rejected.
   */
  CompletionStage<Done> change(GroupRequest.Change change) {
    GroupChangeCall call = new GroupChangeCall(UUID.randomUUID(), change);
    return retry(change, remainingTime -> attempt(call, remainingTime), GroupResponse.Done.class)
        .thenApply(done -> Done.getInstance());
  }

  /** Sends the call's current request, and after a request for a ticket also the change. */
  private CompletionStage<GroupResponse> attempt(
      GroupChangeCall call, Supplier<Duration> remainingTime) {
    GroupRequest sent;
    // Attempts overlap, and their responses arrive on any thread.
    synchronized (call) {
      sent = call.request();
    }
    return sendOnce(sent, remainingTime)
        .thenCompose(
            response -> {
              synchronized (call) {
                if (call.handleResponse(sent, response)) {
                  return CompletableFuture.completedFuture(response);
                }
              }
              if (!response.error().isRetriable()) {
                return attempt(call, remainingTime);
              }
              return CompletableFuture.completedFuture(
                  response instanceof GroupResponse.TicketExpired
                      ? new GroupResponse.Failed(
                          response.error(),
                          "the coordinator did not confirm the change in time; check its effect, and send it again if necessary")
                      : response);
            });
  }

  /**
   * Sends a request to its group's coordinator, and retries after retriable errors. The stage fails
   * with {@link GroupException} unless a response of the expected type arrives in time.
   */
  <T extends GroupResponse> CompletionStage<T> send(GroupRequest request, Class<T> responseType) {
    return retry(request, remainingTime -> sendOnce(request, remainingTime), responseType);
  }

  private <T extends GroupResponse> CompletionStage<T> retry(
      GroupRequest request,
      Function<Supplier<Duration>, CompletionStage<GroupResponse>> attempt,
      Class<T> responseType) {
    return RequestRetrier.mapNoResponse(
            retrier.retryUntilFinal(
                attempt, RETRY_AFTER, response -> !response.error().isRetriable()),
            noResponse ->
                new GroupException(noResponse.error(), request.groupId(), noResponse.getMessage()))
        .thenCompose(
            response -> {
              if (responseType.isInstance(response)) {
                return CompletableFuture.completedFuture(responseType.cast(response));
              }
              String reason =
                  response instanceof GroupResponse.Failed failed
                      ? failed.message()
                      : "unexpected answer " + response;
              return CompletableFuture.failedFuture(
                  new GroupException(response.error(), request.groupId(), reason));
            });
  }

  /**
   * Finds the coordinator and sends the request, unless the caller already has a result. A late
   * attempt could otherwise undo the caller's next operation.
   */
  private CompletionStage<GroupResponse> sendOnce(
      GroupRequest request, Supplier<Duration> remainingTime) {
    return nodes
        .askAny(
            TopicDescribed.class,
            replyTo -> new DescribeTopic(TopicName.GROUPS, replyTo),
            remainingTime.get())
        .thenCompose(
            topic -> {
              if (topic.error() != ErrorCode.NONE) {
                return CompletableFuture.<GroupResponse>completedFuture(
                    new GroupResponse.Failed(topic.error(), topic.explainError()));
              }
              String address = topic.brokers().get(coordinatorOf(request, topic.partitions()));
              if (address == null || remainingTime.get().isZero()) {
                return CompletableFuture.completedFuture(
                    new GroupResponse.Failed(
                        ErrorCode.LEADER_NOT_AVAILABLE,
                        "the group has no coordinator at the moment; try again"));
              }
              return nodes
                  .ask(
                      address,
                      GroupAnswered.class,
                      replyTo -> new BrokerMessage.AskGroup(0, request, replyTo),
                      remainingTime.get())
                  .thenApply(GroupAnswered::response);
            });
  }

  /**
   * Returns the ID of the broker that coordinates the request's group, or {@link
   * PartitionState#NO_LEADER} if there is none.
   */
  private static int coordinatorOf(GroupRequest request, List<PartitionState> partitions) {
    if (partitions.isEmpty()) {
      return PartitionState.NO_LEADER;
    }
    return partitions.get(GroupRequestRules.partitionFor(request, partitions.size())).leader();
  }
}
