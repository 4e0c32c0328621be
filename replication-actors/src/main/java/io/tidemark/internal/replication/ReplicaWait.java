package io.tidemark.internal.replication;

import io.tidemark.common.ErrorCode;

/**
 * What a partition replica is waiting for before it can serve as the leader or as an in-sync
 * follower. The broker logs this if the replica makes no progress.
 *
 * @param error why the last request to the leader has failed, or NONE
 * @param hasCaughtUp whether the follower has had all committed records since it left the ISR, so
 *     that copying further records brings it no closer to joining
 */
public record ReplicaWait(Stage stage, ErrorCode error, boolean hasCaughtUp) {
  /** The steps that a replica may have to wait for, roughly in the order in which they occur. */
  public enum Stage {
    REGISTRATION,
    AGREED_TIME,
    START,
    LOG_RECOVERY,
    METADATA,
    LEADER_ELECTION,
    DISK_WRITE,
    DISK_SPACE,
    LEADER_RESPONSE,
    NEXT_LEADER_EPOCH,
    THROTTLE,
    ISR_ADMISSION
  }

  public static ReplicaWait of(Stage stage) {
    return new ReplicaWait(stage, ErrorCode.NONE, /* hasCaughtUp= */ false);
  }
}
