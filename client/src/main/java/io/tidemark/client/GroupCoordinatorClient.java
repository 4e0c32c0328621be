package io.tidemark.client;

import io.tidemark.client.internal.ClusterNodes;
import io.tidemark.client.internal.Failures;
import io.tidemark.client.internal.NoResponseException;
import io.tidemark.client.internal.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupRequest.CommitOffsets;
import io.tidemark.protocol.GroupRequest.FetchOffsets;
import io.tidemark.protocol.GroupRequests;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.OffsetsFetched;
import io.tidemark.protocol.TopicName;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.BrokerMessage.DescribeTopic;
import io.tidemark.wire.BrokerMessage.GroupAnswered;
import io.tidemark.wire.BrokerMessage.TopicDescribed;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Finds the coordinator of a consumer group, and sends requests to it. */
final class GroupCoordinatorClient {
  private static final Duration ANSWER = Duration.ofSeconds(3);

  private final ClusterNodes nodes;
  private final RequestRetrier retrier;

  GroupCoordinatorClient(ClusterNodes nodes, RequestRetrier retrier) {
    this.nodes = nodes;
    this.retrier = retrier;
  }

  /** Fails with {@link GroupException}. */
  CompletionStage<List<CommittedOffset>> committedOffsets(String groupId) {
    // Kafka's clients commit a negative offset for none.
    return ask(new FetchOffsets(groupId), OffsetsFetched.class)
        .thenApply(all -> all.offsets().stream().filter(it -> it.offset() >= 0).toList());
  }

  /**
   * Commits like a consumer that is not a member of the group. Fails with {@link GroupException}.
   */
  CompletionStage<Void> commit(String groupId, List<CommittedOffset> offsets) {
    return ask(new CommitOffsets(groupId, "", 0, 0, 0, offsets), GroupResponse.Done.class)
        .thenApply(done -> null);
  }

  /** Fails with {@link GroupException}. */
  <T extends GroupResponse> CompletionStage<T> ask(GroupRequest request, Class<T> answer) {
    Patience patience = new Patience(retrier.limit());
    return RequestRetrier.orFail(
            retrier.retryUntilFinal(
                timeout -> askCoordinator(request, timeout, patience),
                response -> !response.error().isRetriable()),
            silence -> new GroupException(silence.error(), request.groupId(), silence.getMessage()))
        .thenCompose(
            response -> {
              if (answer.isInstance(response)) {
                return CompletableFuture.completedFuture(answer.cast(response));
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
   * @param timeout time limit: half for finding the coordinator, half for its first answer
   */
  private CompletionStage<GroupResponse> askCoordinator(
      GroupRequest request, Duration timeout, Patience patience) {
    Duration each = RequestRetrier.least(ANSWER, timeout.dividedBy(2));
    return nodes
        .askAny(TopicDescribed.class, replyTo -> new DescribeTopic(TopicName.GROUPS, replyTo), each)
        .thenCompose(
            topic -> {
              List<PartitionState> partitions = topic.partitions();
              int leader =
                  partitions.isEmpty()
                      ? PartitionState.NO_LEADER
                      : partitions
                          .get(GroupRequests.partitionFor(request, partitions.size()))
                          .leader();
              String address = topic.brokers().get(leader);
              return address == null
                  ? CompletableFuture.completedFuture(
                      new GroupResponse.Failed(
                          ErrorCode.LEADER_NOT_AVAILABLE,
                          "the group has no coordinator at the moment; try again"))
                  : nodes
                      .ask(
                          address,
                          GroupAnswered.class,
                          replyTo -> new BrokerMessage.AskGroup(0, request, replyTo),
                          patience.next(each))
                      .whenComplete((answered, failure) -> patience.ended(failure))
                      .thenApply(GroupAnswered::response);
            });
  }

  /**
   * How long the attempts of one call wait for the coordinator. Each attempt waits for a write of
   * its own, so the time doubles after each timeout, up to the end of the call.
   */
  private static final class Patience {
    private final long until;
    private volatile Duration last = Duration.ZERO;
    private volatile Duration needed = Duration.ZERO;

    Patience(Duration limit) {
      this.until = System.nanoTime() + limit.toNanos();
    }

    Duration next(Duration usual) {
      Duration grown = RequestRetrier.least(needed, Duration.ofNanos(until - System.nanoTime()));
      last = grown.compareTo(usual) > 0 ? grown : usual;
      return last;
    }

    void ended(@Nullable Throwable failure) {
      if (Failures.cause(failure) instanceof NoResponseException silence
          && silence.error() == ErrorCode.REQUEST_TIMED_OUT) {
        needed = last.multipliedBy(2);
      }
    }
  }
}
