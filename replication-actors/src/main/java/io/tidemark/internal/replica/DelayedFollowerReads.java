package io.tidemark.internal.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.ReplicaEffect.Answer;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndAnswer;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.DelayedFetches;
import io.tidemark.internal.replication.leader.DelayedFetches.DelayedFetch;

/**
 * Readers of a follower. They get records up to the high watermark that the follower knows, and
 * wait for more (KIP-392).
 */
final class DelayedFollowerReads {
  private final DelayedFetches delayed = new DelayedFetches();

  void fetch(long token, FetchRequest request, FetchResponse head, LogState log, ReplicaStep step) {

    long offset = request.fetchOffset();
    if (offset < log.startOffset() || offset > log.endOffset()) {
      step.answer(token, outOfRange(head));
      return;
    }
    long deadline = step.now() + request.maxWaitMs() * ReplicaSettings.NANOS_PER_MS;
    DelayedFetch fetch = new DelayedFetch(token, request, deadline, log.bytes());
    if (offset < limitOf(request, head) || request.maxWaitMs() <= 0 || !delayed.add(fetch)) {
      answer(fetch, head, log, step);
    }
  }

  void answer(FetchResponse head, LogState log, ReplicaStep step) {
    for (DelayedFetch fetch :
        delayed.take(
            p ->
                p.request().fetchOffset() < limitOf(p.request(), head)
                    || p.deadlineNanos() <= step.now())) {
      answer(fetch, head, log, step);
    }
  }

  private static void answer(
      DelayedFetch fetch, FetchResponse head, LogState log, ReplicaStep step) {
    FetchRequest request = fetch.request();
    long limit = limitOf(request, head);
    if (request.fetchOffset() < log.startOffset()) {
      // The records were deleted while the reader waited.
      step.answer(fetch.token(), outOfRange(head));
      return;
    }
    step.add(
        request.fetchOffset() < limit
            ? new ReadAndAnswer(
                fetch.token(),
                head,
                request.fetchOffset(),
                limit,
                request.maxBytes(),
                log,
                false,
                request.readsCommitted(),
                request.zeroCopy(),
                request.untilRecord())
            : new Answer(fetch.token(), head));
  }

  private static long limitOf(FetchRequest request, FetchResponse head) {
    return request.readsCommitted() ? head.lastStableOffset() : head.highWatermark();
  }

  private static FetchResponse outOfRange(FetchResponse head) {
    FetchResponse.CurrentLeader leader = head.currentLeader();
    return FetchResponse.failed(
        ErrorCode.OFFSET_OUT_OF_RANGE, leader.leaderId(), leader.leaderEpoch());
  }

  void end(FetchResponse failed, ReplicaStep step) {
    delayed.take(p -> true).forEach(p -> step.answer(p.token(), failed));
  }

  long nextDeadline() {
    return delayed.nextDeadline();
  }
}
