package io.tidemark.internal.partition;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.replication.ReplicaStep;

/**
 * The role of a partition replica during one leader epoch: leading, following, restoring a backup,
 * or idle. {@code ReplicaCore} replaces the role object when the epoch changes, which discards the
 * state that was valid only in the old epoch.
 */
sealed interface ReplicaRole {
  /** The replica neither leads nor follows. */
  enum Idle implements ReplicaRole {
    /** The log is not recovered yet, or the metadata names no leader. */
    UNATTACHED,
    /** The next role begins when the previous role's write is durable. */
    AWAITING_WRITE,
    /** The log has failed, or the replica was removed. No other role follows. */
    ENDED
  }

  /** The replica leads, follows, or reads a backup. */
  sealed interface Active extends ReplicaRole
      permits PartitionLeaderRole, PartitionFollowerRole, RestoringRole {
    /**
     * Handles the response to a request that this replica has sent. It ignores responses to
     * requests of an earlier role.
     */
    void handleResponse(long requestId, ReplicaResponse response, ReplicaStep step);

    /** Continues after this event has become durable in the log. */
    void handlePersisted(LogEvent event, ReplicaStep step);

    /** Applies metadata with the same leader epoch. */
    void handleViewChange(PartitionView newView, ReplicaStep step);

    /** Carries out the timeouts, retries and periodic checks that are due. */
    void handleTimePassed(ReplicaStep step);

    /**
     * Returns the monotonic time in nanoseconds at which {@link #handleTimePassed} must be called
     * next.
     */
    long nextDeadline(long now);

    long highWatermark();

    /** Ends the role and fails all waiting requests, so that their senders find the next leader. */
    void end(CurrentLeader nextLeader, String reason, ReplicaStep step);
  }

  /**
   * Returns whether a leader or a follower sends requests with this type of response. A role
   * ignores such a response if it has no use for it, because the request may have come from the
   * replica's previous role.
   */
  static boolean isRequestedByAnyRole(ReplicaResponse response) {
    return response instanceof FetchResponse
        || response instanceof OffsetsForLeaderEpochResponse
        || response instanceof FetchProducersResponse
        || response instanceof ConfirmEpochResponse
        || response instanceof WakeFollowerResponse
        || response instanceof TransactionResponse;
  }
}
