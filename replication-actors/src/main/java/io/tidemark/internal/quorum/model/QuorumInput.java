package io.tidemark.internal.quorum.model;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An event that drives {@code QuorumCore}, the controller quorum's Raft logic: a message from
 * another member, the result of a disk operation, a local request, or a timer.
 */
public sealed interface QuorumInput {

  /** The result of a disk operation. It is handled at once, because other inputs wait for it. */
  sealed interface DiskResult extends QuorumInput {}

  /** An input that can wait until the log is recovered and the election state is durable. */
  sealed interface Deferrable extends QuorumInput {}

  /** The log is recovered, at the start or after a failure. Earlier inputs wait for it. */
  record LogRecovered(LogState log) implements DiskResult {}

  /** The event that was to be persisted is flushed to disk. */
  record LogPersisted(LogState log) implements DiskResult {}

  /** The log or its recovery has failed. It is unknown whether it contains the event in flight. */
  record LogFailed() implements DiskResult {}

  /**
   * A request for the metadata log, such as a fetch, has arrived. Its response carries the same
   * token.
   */
  record RequestReceived(long token, ReplicaRequest<?> request) implements Deferrable {}

  /** The response to one of this member's replication requests has arrived. */
  record ResponseReceived(long requestId, ReplicaResponse response) implements Deferrable {}

  /**
   * The snapshot that {@link QuorumEffect.TakeSnapshot} requested.
   *
   * @param endOffset the content covers all committed records below this offset
   * @param content record batches; must never be written to
   */
  record SnapshotCreated(long endOffset, ByteBuffer content) implements Deferrable {}

  record VoteRequestReceived(long token, VoteRequest request) implements Deferrable {}

  record VoteResponseReceived(VoteResponse response) implements Deferrable {}

  record BeginEpochReceived(BeginQuorumEpoch message) implements Deferrable {}

  record EndEpochReceived(EndQuorumEpoch message) implements Deferrable {}

  record HelloRequestReceived(long token, HelloRequest request) implements Deferrable {}

  record HelloResponseReceived(HelloResponse response) implements Deferrable {}

  /**
   * Records to append. They are dropped without a response unless this member leads {@code epoch}.
   * In that case {@link QuorumEffect.LostLeadership} was sent or will be.
   *
   * @param batches one or more v2 batches with base offset 0; must never be written to
   */
  record AppendRequested(int epoch, ByteBuffer batches) implements Deferrable {}

  /**
   * A request to change the voters. The response has the same token, and is sent after the change
   * is committed.
   */
  record VoterChangeRequested(long token, VoterChange change) implements Deferrable {}

  /**
   * A request to check with the voters that this member still leads {@code epoch}. The response is
   * a {@link QuorumEffect.LeadershipChecked} with the same token.
   */
  record LeadershipCheckRequested(long token, int epoch) implements Deferrable {}

  /**
   * An operator confirms that there never was a quorum, so this member forms it alone. Has no
   * effect if the member knows voters or finds some meanwhile.
   */
  record CreateRequested() implements Deferrable {}

  /**
   * A node of an existing cluster, at this address, has this member as its only configured voter.
   */
  record ExistingClusterFound(String address) implements Deferrable {}

  /** The member with this ID has sent a message from a new address. */
  record AddressChanged(int id, @Nullable UUID directory, String address) implements Deferrable {}

  /**
   * The process of the voter with this ID was reported dead. The report can be wrong, so a pre-vote
   * precedes any election.
   */
  record VoterSuspected(int voterId) implements Deferrable {}

  /**
   * The given broker's disk hangs. If that is this member and it leads, it resigns, provided that
   * the other voters can elect a successor.
   */
  record DiskHangs(int brokerId) implements Deferrable {}

  /**
   * This node is kept outside the Akka cluster, because some members cannot reach it. If it leads,
   * it resigns as soon as one of these running members is a voter that can win the election.
   */
  record HeldOutsideOfCluster(Set<Integer> runningMembers) implements Deferrable {}

  /**
   * This member is about to stop. It hands over the leadership and does not stand for election
   * again.
   */
  record ResignRequested() implements Deferrable {}

  /** The time of {@code QuorumCore.nextDeadline} has come. */
  record TimePassed() implements Deferrable {}
}
