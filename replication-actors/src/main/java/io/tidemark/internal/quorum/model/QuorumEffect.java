package io.tidemark.internal.quorum.model;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;

/**
 * An action, such as a disk write or a message, that {@code QuorumCore} returns to its caller
 * because the controller quorum's Raft logic performs no I/O itself. Effects must be executed in
 * order.
 */
public sealed interface QuorumEffect {

  /**
   * An effect of the replication code that the quorum shares with partitions: a write, a request, a
   * response or a log line.
   */
  record Replicate(ReplicaEffect effect) implements QuorumEffect {}

  /** A message to another member. */
  sealed interface Message extends QuorumEffect {}

  record SendVoteRequest(int to, VoteRequest request) implements Message {}

  record RespondToVote(long token, VoteResponse response) implements QuorumEffect {}

  /**
   * The log has grown. Create a snapshot and return it as {@code QuorumInput.SnapshotCreated}, so
   * that older records can be deleted.
   */
  record TakeSnapshot() implements QuorumEffect {}

  /**
   * A snapshot replaces all records before its end. Users of the log must load it and continue
   * after it. Its content is committed.
   */
  record SnapshotLoaded(QuorumLogSnapshot snapshot) implements QuorumEffect {}

  /**
   * Committed records from the leader, which this member's log does not have. Users of the log
   * apply those that are new to them.
   *
   * @param endOffset the offset after the last batch
   */
  record RecordsRead(ByteBuffer batches, long endOffset) implements QuorumEffect {}

  /** A snapshot that was read from the leader without being stored in this member's log. */
  record SnapshotRead(QuorumLogSnapshot snapshot) implements QuorumEffect {}

  /** Recover the failed log. The result is {@code LogRecovered}, or {@code LogFailed} again. */
  record RecoverLog() implements QuorumEffect {}

  /**
   * The leader has appended a voter set record at this offset, which shifts the offsets of later
   * appends.
   */
  record VotersAppended(long offset) implements QuorumEffect {}

  /**
   * Responds to a request to add or remove a voter.
   *
   * @param message why the change failed and what to do; empty on success
   */
  record RespondToVoterChange(long token, ErrorCode error, String message) implements QuorumEffect {
    public static RespondToVoterChange success(long token) {
      return new RespondToVoterChange(token, ErrorCode.NONE, "");
    }
  }

  /**
   * Responds to a request to check this member's leadership.
   *
   * @param isConfirmed whether any later leader will have been elected after that request
   */
  record LeadershipChecked(long token, boolean isConfirmed) implements QuorumEffect {}

  record SendBeginEpoch(int to, BeginQuorumEpoch message) implements Message {}

  record SendEndEpoch(int to, EndQuorumEpoch message) implements Message {}

  record SendHello(String address, HelloRequest request) implements Message {}

  record RespondToHello(long token, HelloResponse response) implements QuorumEffect {}

  /**
   * This member is the leader and can act as the controller: the first record of its epoch is
   * committed, and so are all older ones (Raft §8).
   *
   * @param firstOffset offset of the next append, after everything that was appended so far
   */
  record BecameLeader(int epoch, long firstOffset, ElectionReason reason) implements QuorumEffect {}

  /**
   * The leadership of that epoch has ended, even if {@code BecameLeader} was never sent. The result
   * of uncommitted appends is unknown.
   */
  record LostLeadership(int epoch) implements QuorumEffect {}

  /** The leader or its address has changed. The ID is −1 if there is no known leader. */
  record LeaderChanged(int leaderId, int epoch) implements QuorumEffect {}

  /** All records below this offset are committed. The offset never decreases. */
  record HighWatermarkMoved(long highWatermark) implements QuorumEffect {}

  /**
   * This member must stop, because continuing would discard committed records. It responds to no
   * further requests.
   */
  record Fatal(String message) implements QuorumEffect {}
}
