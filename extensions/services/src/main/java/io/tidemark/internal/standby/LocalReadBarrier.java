package io.tidemark.internal.standby;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.protocol.replica.FetchRequest;

/**
 * Holds back the first local reads on a follower that has been applying records in batches ({@link
 * ApplyBatching}), so that they are no staler than on a follower that applies each commit at once.
 *
 * <p>A local read is a query that accepts stale data. The barrier opens when the follower has
 * reached the leader's high watermark. Local reads must work without a leader, so it also opens
 * after {@link ApplyBatching#CATCH_UP_NANOS}.
 */
final class LocalReadBarrier {

  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private long opensAtOffset;
  private long opensAtNanos;

  LocalReadBarrier(LogApplier applier, CoordinatorRequestSender sender) {
    this.applier = applier;
    this.sender = sender;
  }

  /**
   * Makes the follower apply each commit at once from now on. If batching may have left the state
   * behind, it closes the barrier and requests the leader's high watermark.
   */
  void handleLocalRead() {
    if (applier.batching.mayLag(sender.nowNanos())) {
      opensAtOffset = Long.MAX_VALUE;
      opensAtNanos = sender.nowNanos() + ApplyBatching.CATCH_UP_NANOS;
      // Unlike a lookup of the latest offset, a fetch needs no confirmation of the leadership.
      sender.sendWithRetries(
          FetchRequest.forConsumer(
              applier.partition(),
              /* leaderEpoch= */ -1,
              applier.appliedOffset(),
              /* maxWaitMs= */ 0,
              /* maxBytes= */ 1),
          response -> {
            if (response.error() == ErrorCode.NONE) {
              opensAtOffset = response.highWatermark();
            }
          });
    }
    applier.batching.suspendForLocalRead(sender.nowNanos());
  }

  boolean isOpen() {
    return applier.appliedOffset() >= opensAtOffset || sender.nowNanos() >= opensAtNanos;
  }

  /** Returns when the barrier opens at the latest, or {@code NEVER} if it is open. */
  long nextDeadline() {
    return isOpen() ? NEVER : opensAtNanos;
  }
}
