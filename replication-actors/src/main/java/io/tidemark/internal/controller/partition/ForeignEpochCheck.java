package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmForeignEpoch;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord.NoOperation;

/**
 * Confirms, on the active controller, that a consumer's saved position comes from another cluster.
 * A position consists of an offset and a leader epoch. If the partition has never reached that
 * epoch, the position cannot refer to this log, and the consumer may discard it. The partition's
 * leader cannot decide this, because a network partition may hide from it that a newer leader was
 * elected.
 *
 * <p>Invariant: a confirmation is sent only after the quorum has committed a record that was
 * written after the request. A deposed controller, which may have missed elections, cannot do that.
 */
public final class ForeignEpochCheck {
  private ForeignEpochCheck() {}

  /**
   * Confirms that the partition has never reached the request's leader epoch, or rejects the
   * request if it has.
   */
  public static ControllerResponse confirm(
      ConfirmForeignEpoch request, MetadataBatchBuilder changes) {
    if (!changes.image().partitionsOf(request.topic()).contains(request.partition())) {
      return reject(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "topic '%s' has no partition %s; look the topic up again",
          request.topic(),
          request.partition());
    }
    if (request.leaderEpoch()
        <= changes.image().requirePartition(request.partition()).leaderEpoch()) {
      // This error is not retriable, so the forwarding broker does not repeat the request.
      return reject(
          ErrorCode.INVALID_REQUEST,
          "%s has reached leader epoch %s; keep the position and look for the current leader",
          changes.image().nameOf(request.partition()),
          request.leaderEpoch());
    }
    // The response waits for this record, which a deposed controller cannot commit.
    changes.add(new NoOperation());
    return new ControllerResponse.Done(ErrorCode.NONE);
  }
}
