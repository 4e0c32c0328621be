package io.tidemark.internal.quorum;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.nio.ByteBuffer;

/**
 * Downloads the metadata snapshot from the controller quorum's leader in parts (KIP-630). A member
 * needs the snapshot when it is so far behind that the leader has already deleted the records that
 * it lacks.
 *
 * <p>Invariant: all parts belong to one snapshot of one leader in one epoch, and each part starts
 * exactly where the previous one ends. So the result equals the leader's snapshot.
 */
final class SnapshotFetcher {
  /**
   * Maximum size of a snapshot. Metadata is never this large, so a larger size is an error and must
   * not be allocated.
   */
  static final int MAX_BYTES = 256 << 20;

  final FollowerIdentity who;
  private final QuorumSettings settings;
  private final RetryState part;

  /** The first answer, which identifies the snapshot; null before it. */
  private FetchSnapshotResponse firstResponse;

  private ByteBuffer received = ByteBuffer.allocate(0);

  SnapshotFetcher(FollowerIdentity who, QuorumSettings settings, RequestIdGenerator ids) {
    this.who = who;
    this.settings = settings;
    this.part = new RetryState(ids);
  }

  void ask(QuorumStep step) {
    long requestId = part.send(step.now() + settings.requestTimeoutNanos());
    FetchSnapshotRequest request =
        new FetchSnapshotRequest(
            who.self(),
            who.directoryId(),
            who.leaderEpoch(),
            firstResponse == null ? FetchSnapshotRequest.LATEST : firstResponse.snapshotEnd(),
            firstResponse == null ? -1 : firstResponse.snapshotEpoch(),
            received.position(),
            settings.fetchMaxBytes());
    step.replicate(out -> out.add(new Send(requestId, who.leader(), request)));
  }

  boolean isAnswerTo(long answeredId) {
    return part.awaits(answeredId);
  }

  /** Returns the complete snapshot, or null if parts are missing. */
  QuorumLogSnapshot answered(FetchSnapshotResponse response, QuorumStep step) {
    part.end(step.now() + settings.retryBackoffNanos());
    boolean isGone =
        response.error() == ErrorCode.SNAPSHOT_NOT_FOUND
            || response.error() == ErrorCode.POSITION_OUT_OF_RANGE;
    if (isGone) {
      drop();
    }
    if (response.error() != ErrorCode.NONE || !appendPart(response)) {
      return null;
    }
    if (received.hasRemaining()) {
      ask(step);
      return null;
    }
    received.flip();
    if (!isValidContent(received)) {
      String message = "rejected a damaged snapshot from broker %s; fetching it again";
      step.replicate(out -> out.add(new Report(true, message.formatted(who.leader()))));
      drop();
      return null;
    }
    part.end(RetryState.NEVER);
    return new QuorumLogSnapshot(
        firstResponse.snapshotEnd(),
        firstResponse.snapshotEpoch(),
        firstResponse.voters(),
        received);
  }

  private void drop() {
    firstResponse = null;
    received = ByteBuffer.allocate(0);
  }

  /**
   * Checks the whole content. A member that stored a damaged snapshot could never start again,
   * because it has no other records.
   */
  private static boolean isValidContent(ByteBuffer content) {
    try {
      RecordBatches.list(content.duplicate()).forEach(RecordBatch::validate);
      return true;
    } catch (CorruptRecordException e) {
      return false;
    }
  }

  private boolean appendPart(FetchSnapshotResponse response) {
    if (firstResponse == null && isPlausibleSnapshot(response)) {
      firstResponse = response;
      received = ByteBuffer.allocate((int) response.size());
    }
    boolean fits =
        firstResponse != null
            && response.snapshotEnd() == firstResponse.snapshotEnd()
            && response.snapshotEpoch() == firstResponse.snapshotEpoch()
            && response.size() == firstResponse.size()
            && response.position() == received.position()
            && response.bytes().hasRemaining()
            && response.bytes().remaining() <= received.remaining();
    if (fits) {
      received.put(response.bytes().duplicate());
    }
    return fits;
  }

  /**
   * Returns whether the snapshot can become the start of this member's log, with its epoch and its
   * voters.
   */
  private boolean isPlausibleSnapshot(FetchSnapshotResponse response) {
    return response.size() > 0
        && response.size() <= MAX_BYTES
        && response.snapshotEnd() > 0
        && response.snapshotEpoch() >= 0
        && response.snapshotEpoch() <= who.leaderEpoch()
        && !response.voters().isEmpty();
  }

  void timePassed(QuorumStep step) {
    if (part.isDue(step.now())) {
      ask(step);
    }
  }

  long nextDeadline() {
    return part.dueAt();
  }
}
