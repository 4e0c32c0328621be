package io.tidemark.internal.protocol.controller;

import io.tidemark.common.ErrorCode;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The messages with which members of the controller quorum discover each other and elect a leader
 * (KIP-595, KIP-853, KIP-996). The metadata log itself is replicated with ordinary fetch requests.
 */
public sealed interface QuorumMessage {

  /**
   * A request for a vote.
   *
   * @param epoch the candidate's epoch; in a pre-vote, its current epoch
   * @param candidateDirectory the candidate's directory
   * @param voter the voter that receives the request
   * @param voterDirectory the voter's directory; a member with another directory has no vote
   * @param lastEpoch epoch of the last record in the candidate's log
   * @param endOffset the candidate's log end offset
   * @param preVote whether this is a pre-vote, which asks for the result without changing it
   */
  record VoteRequest(
      int epoch,
      int candidateId,
      UUID candidateDirectory,
      int voter,
      UUID voterDirectory,
      int lastEpoch,
      long endOffset,
      boolean preVote)
      implements QuorumMessage {}

  /**
   * Grants or denies a vote or a pre-vote.
   *
   * @param epoch the epoch of the responding member
   * @param leaderId the leader that this member knows; −1 for none
   */
  record VoteResponse(
      ErrorCode error, int voter, int epoch, int leaderId, boolean granted, boolean preVote)
      implements QuorumMessage {}

  /**
   * A new leader's message to a voter that has not fetched from it yet.
   *
   * @param voterDirectory the voter's directory, because another cluster may use its address now
   */
  record BeginQuorumEpoch(int epoch, int leaderId, UUID voterDirectory) implements QuorumMessage {}

  /**
   * A leader's message that it resigns.
   *
   * @param voterDirectory the receiver's directory
   * @param successors the voters in the order in which they should stand for election
   * @param cause why the epoch ends, for the successor's log
   */
  record EndQuorumEpoch(
      int epoch,
      int leaderId,
      UUID voterDirectory,
      java.util.List<Integer> successors,
      ResignationCause cause)
      implements QuorumMessage {}

  /** Why a leader gives up its epoch. */
  enum ResignationCause {
    SHUTDOWN,
    LOST_MAJORITY,
    SLOW_DISK,
    FAILED_LOG,
    REMOVED_AS_VOTER,

    /** Some members of the Akka cluster cannot reach the leader, which they therefore keep out. */
    OUTSIDE_OF_CLUSTER,
    /** Another member is in a newer epoch, and so cannot follow the leader. */
    OUTDATED_EPOCH
  }

  /**
   * Asks for the voters and the leader. A member sends it when it does not know them.
   *
   * @param blank whether the sender's directory has never been part of a quorum
   * @param invites whether the sender leads after a forced recovery, so that the receiver should
   *     ask it too; none of the voters that the receiver knows may know the sender
   */
  record HelloRequest(int id, UUID directoryId, String address, boolean blank, boolean invites)
      implements QuorumMessage {
    public HelloRequest(int id, UUID directoryId, String address, boolean blank) {
      this(id, directoryId, address, blank, false);
    }
  }

  /**
   * Tells the sender of a {@link HelloRequest} what this member knows about the quorum.
   *
   * @param blank whether the responding member's directory has never been part of a quorum
   * @param voters the quorum's voters; empty when unknown
   * @param leaderId −1 when unknown
   */
  record HelloResponse(
      int id,
      UUID directoryId,
      String address,
      boolean blank,
      java.util.List<io.tidemark.internal.format.Voter> voters,
      int leaderId,
      int epoch)
      implements QuorumMessage {}

  /**
   * What the sender knows about the receiver's past. It lets a quorum member detect that its data
   * directory is out of date, for example because it was restored from an old disk image.
   *
   * @param generation the sender's generation; each forced recovery of the quorum begins a higher
   *     one
   * @param directoryId the directory to which the offset applies; null for none
   * @param endOffset this directory's log has had all records below it
   */
  record Expectation(long generation, @Nullable UUID directoryId, long endOffset) {}
}
