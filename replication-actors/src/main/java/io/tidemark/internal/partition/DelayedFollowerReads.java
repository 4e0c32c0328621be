package io.tidemark.internal.partition;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndRespond;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.DelayedFetches;
import io.tidemark.internal.replication.leader.DelayedFetches.DelayedFetch;
import java.util.function.Supplier;

/**
 * Serves consumers' fetches from a follower, which may be closer to them than the leader (KIP-392).
 * Consumers get only records below the high watermark that the follower knows. A fetch that finds
 * none waits here until more are committed and its minimum size is reached, or until its maximum
 * wait has passed.
 */
final class DelayedFollowerReads {
  private final DelayedFetches delayed = new DelayedFetches();

  /**
   * Responds to a consumer's fetch, or lets it wait if there are no committed records for it yet.
   *
   * @param emptyResponse a response with the follower's current offsets and no records
   */
  void handleFetch(
      long token,
      FetchRequest request,
      Fetcher.Consumer consumer,
      FetchResponse emptyResponse,
      LogState log,
      ReplicaStep step) {

    long offset = request.fetchOffset();
    if (offset < log.startOffset() || offset > log.endOffset()) {
      step.respond(token, outOfRangeResponse(emptyResponse));
      return;
    }
    long deadlineNanos = step.now() + MILLISECONDS.toNanos(request.maxWaitMs());
    DelayedFetch<Fetcher.Consumer> fetch =
        new DelayedFetch<>(token, request, consumer, deadlineNanos, log.appendedBytes());
    if (offset < readableEndOffset(consumer, emptyResponse)
        || request.maxWaitMs() <= 0
        || !delayed.addConsumer(fetch)) {
      respond(fetch, emptyResponse, log, step);
    }
  }

  /**
   * Responds to the fetches that are ready or have expired. This runs after every input, and
   * usually finds none.
   */
  void completeReadyFetches(Supplier<FetchResponse> emptyResponse, LogState log, ReplicaStep step) {
    for (DelayedFetch<Fetcher.Consumer> fetch :
        delayed.removeConsumers(
            waiting ->
                waiting.isExpired(step.now())
                    || (waiting.hasMinBytes(log)
                        && waiting.request().fetchOffset()
                            < readableEndOffset(waiting.fetcher(), emptyResponse.get())))) {
      respond(fetch, emptyResponse.get(), log, step);
    }
  }

  private static void respond(
      DelayedFetch<Fetcher.Consumer> fetch,
      FetchResponse emptyResponse,
      LogState log,
      ReplicaStep step) {
    FetchRequest request = fetch.request();
    Fetcher.Consumer consumer = fetch.fetcher();
    long limit = readableEndOffset(consumer, emptyResponse);
    if (request.fetchOffset() < log.startOffset()) {
      // The records were deleted while the consumer waited.
      step.respond(fetch.token(), outOfRangeResponse(emptyResponse));
      return;
    }
    if (request.fetchOffset() >= limit) {
      step.respond(fetch.token(), emptyResponse);
      return;
    }
    step.add(
        new ReadAndRespond(
            fetch.token(),
            emptyResponse,
            request.fetchOffset(),
            limit,
            request.maxBytes(),
            log,
            /* throttled= */ false,
            consumer.readsCommitted(),
            consumer.zeroCopy(),
            consumer.untilRecord()));
  }

  /** Returns the offset below which the consumer may read, which depends on its isolation level. */
  private static long readableEndOffset(Fetcher.Consumer consumer, FetchResponse emptyResponse) {
    return consumer.readsCommitted()
        ? emptyResponse.lastStableOffset()
        : emptyResponse.highWatermark();
  }

  private static FetchResponse outOfRangeResponse(FetchResponse emptyResponse) {
    FetchResponse.CurrentLeader leader = emptyResponse.currentLeader();
    return FetchResponse.failed(
        ErrorCode.OFFSET_OUT_OF_RANGE, leader.leaderId(), leader.leaderEpoch());
  }

  /** Sends this error response to all waiting fetches. */
  void failAll(FetchResponse errorResponse, ReplicaStep step) {
    delayed
        .removeConsumers(waiting -> true)
        .forEach(waiting -> step.respond(waiting.token(), errorResponse));
  }

  boolean isEmpty() {
    return !delayed.hasConsumers();
  }

  /** Returns whether a consumer waits for the very next record, and not for a larger batch. */
  boolean hasConsumerOfNextRecord() {
    return delayed.hasConsumerOfNextRecord();
  }

  long nextDeadline() {
    return delayed.nextDeadline();
  }
}
