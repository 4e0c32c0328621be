package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.model.QuorumEffect.SendVoteRequest;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.AppendRequested;
import io.tidemark.internal.quorum.model.QuorumInput.BeginEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.LogFailed;
import io.tidemark.internal.quorum.model.QuorumInput.LogRecovered;
import io.tidemark.internal.quorum.model.QuorumInput.RequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.ResponseReceived;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/** Common situations of a {@link LoneMember}, and the messages that the other members send it. */
final class QuorumFixtures {
  static final int NO_LEADER = -1;

  /** The leader that {@link #follower} follows in {@link #EPOCH}. */
  static final int LEADER = 3;

  static final int EPOCH = 5;
  static final long TOKEN = 9;

  /** A directory that the voter set does not name. */
  static final UUID NEW_DIRECTORY = new UUID(8, 8);

  private QuorumFixtures() {}

  /** Returns a follower with an empty log whose first fetch has succeeded. */
  static LoneMember follower() {
    return respond(
        LoneMember.restartedWith(knewLeader(EPOCH, LEADER)), emptyResponse(LEADER, EPOCH));
  }

  /** Returns the leader of epoch 1 after both other voters have acknowledged its first record. */
  static LoneMember activeLeader() {
    return LoneMember.leading()
        .handle(acknowledgedBy(2, /* offset= */ 1))
        .handle(acknowledgedBy(3, /* offset= */ 1));
  }

  /** Returns the fetch with which a member acknowledges the records of epoch 1 below the offset. */
  static QuorumInput acknowledgedBy(int id, long offset) {
    return new RequestReceived(TOKEN, fetchBy(id, /* epoch= */ 1, offset, /* lastEpoch= */ 1));
  }

  /** Returns the controller's request to append one record in epoch 1. */
  static QuorumInput appendOneRecord() {
    return new AppendRequested(/* epoch= */ 1, batchAt(0));
  }

  /** Returns a batch with one record of {@link #EPOCH}. */
  static ByteBuffer batchAt(long offset) {
    return ((BatchesAppended) records(EPOCH, offset, /* count= */ 1, /* highWatermark= */ 0))
        .batches();
  }

  static FetchResponse emptyResponse(int leaderId, int epoch) {
    return FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, leaderId, epoch);
  }

  static FetchResponse errorFromLeader(ErrorCode error) {
    return FetchResponse.failed(error, LEADER, EPOCH);
  }

  static QuorumInput announcementBy(int leaderId, int epoch) {
    return new BeginEpochReceived(new BeginQuorumEpoch(epoch, leaderId, directory(1)));
  }

  /** Returns the one request that the member's last input made it send. */
  static Send lastRequest(LoneMember member) {
    List<Send> requests = member.replicaEffects(Send.class);
    assertThat(requests).hasSize(1);
    return requests.get(0);
  }

  /** Delivers the response to the request that the member has just sent. */
  static LoneMember respond(LoneMember member, ReplicaResponse response) {
    return member.handle(new ResponseReceived(lastRequest(member).requestId(), response));
  }

  /** Lets member 2 elect a member that has requested pre-votes. */
  static LoneMember elect(LoneMember member) {
    int epoch = member.core.epoch();
    return member.handle(preVoteGrantedBy(2, epoch)).handle(voteGrantedBy(2, epoch + 1));
  }

  static LoneMember recoverLog(LoneMember member) {
    return member.handle(new LogRecovered(member.disk.state()));
  }

  /** Returns whether the member's last input made it request votes or pre-votes. */
  static boolean requestsVotes(LoneMember member) {
    return !member.effects(SendVoteRequest.class).isEmpty();
  }

  /** Returns the warnings that the member's last input made it log. */
  static List<String> warningsOf(LoneMember member) {
    return member.replicaEffects(Report.class).stream()
        .filter(Report::warning)
        .map(Report::message)
        .toList();
  }

  /** Returns a follower that had applied offset 0 when its log failed. */
  static LoneMember followerWithFailedLog() {
    LoneMember member = follower();
    member.core.recordAppliedOffset(1);
    return member.handle(new LogFailed());
  }

  /** Returns a batch whose checksum does not match. */
  static ByteBuffer corruptBatchAt(long offset) {
    ByteBuffer batch = batchAt(offset);
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    bytes[bytes.length - 1] ^= 1;
    return ByteBuffer.wrap(bytes);
  }

  static FetchSnapshotResponse wholeSnapshot(long endOffset, ByteBuffer content) {
    return firstSnapshotPart(endOffset, content.remaining(), content);
  }

  static FetchSnapshotResponse firstSnapshotPart(long endOffset, int totalBytes, ByteBuffer part) {
    return new FetchSnapshotResponse(
        ErrorCode.NONE,
        new CurrentLeader(LEADER, EPOCH),
        endOffset,
        /* snapshotEpoch= */ 0,
        VOTERS,
        totalBytes,
        /* position= */ 0,
        part);
  }

  /** Returns the append of a committed voter set at offset 0. */
  static LogEvent committedVoters(List<Voter> voters) {
    return new BatchesAppended(
        ParsedBatches.parseAndAssignOffsets(VotersRecord.createBatch(voters), 0, EPOCH),
        /* highWatermark= */ 1);
  }
}
