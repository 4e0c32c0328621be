package io.tidemark.internal.quorum;

import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.quorum.model.ElectionReason;
import org.jspecify.annotations.Nullable;

/**
 * Remembers why a quorum member lost its last leader, until it has a leader again. An election can
 * take several rounds, whose timeouts are only consequences, so the first sign of the loss counts.
 * A resignation replaces that sign, because the leader knows the cause best.
 */
final class ElectionReasonTracker {
  /** Why the last leader was lost, or null while this member has no sign that it is lost. */
  private @Nullable ElectionReason reason = new ElectionReason.Startup();

  void recordLeaderLost(ElectionReason cause) {
    if (reason == null) {
      reason = cause;
    }
  }

  void recordResignation(int leaderId, ResignationCause cause) {
    reason = new ElectionReason.LeaderResigned(leaderId, cause);
  }

  void recordLeaderFound() {
    reason = null;
  }

  /** Returns the reason for the election that this member has won, and forgets it. */
  ElectionReason getAndClear() {
    ElectionReason result = reason == null ? new ElectionReason.NewerEpoch() : reason;
    recordLeaderFound();
    return result;
  }
}
