package io.tidemark.internal.partition.model;

import io.tidemark.internal.replication.ReplicaWait;

/**
 * The state of a replica that serves neither as the leader nor as an in-sync follower yet.
 *
 * @param endOffset its log end offset, or −1 until its log is recovered
 */
public record WaitingReplica(ReplicaWait waitsFor, long endOffset) {
  /** A replica whose broker the controller has not accepted. */
  public static final WaitingReplica UNREGISTERED =
      new WaitingReplica(ReplicaWait.of(ReplicaWait.Stage.REGISTRATION), /* endOffset= */ -1);

  /** A replica whose broker has not yet learned the cluster's agreed time. */
  public static final WaitingReplica NO_AGREED_TIME =
      new WaitingReplica(ReplicaWait.of(ReplicaWait.Stage.AGREED_TIME), /* endOffset= */ -1);

  /** A replica whose actor is not running. */
  public static final WaitingReplica NOT_STARTED =
      new WaitingReplica(ReplicaWait.of(ReplicaWait.Stage.START), /* endOffset= */ -1);
}
