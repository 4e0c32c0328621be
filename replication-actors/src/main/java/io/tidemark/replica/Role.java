package io.tidemark.replica;

import io.tidemark.log.LogEvent;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.replication.Step;

/** What a partition's replica does during one leader epoch. */
sealed interface Role {
  /** The replica neither leads nor follows. */
  enum Idle implements Role {
    /** The log is not recovered yet, or the metadata names no leader. */
    UNATTACHED,
    /** The next role begins when the previous role's write is durable. */
    AWAITING_WRITE,
    /** The log has failed, or the replica was removed. No other role follows. */
    ENDED
  }

  /** The replica leads, follows, or reads a backup. */
  sealed interface Active extends Role
      permits PartitionLeaderCore, PartitionFollowerCore, RestoringCore {
    /** Handles another replica's answer. Ignores answers to requests of an earlier role. */
    void answered(long requestId, ReplicaResponse response, Step step);

    void persisted(LogEvent event, Step step);

    /** Applies metadata with the same leader epoch. */
    void viewChanged(PartitionView newer, Step step);

    void timePassed(Step step);

    long nextDeadline(long now);

    long highWatermark();

    /** Fails all waiting requests, so that their senders find the next leader. */
    void end(CurrentLeader next, String reason, Step step);
  }
}
