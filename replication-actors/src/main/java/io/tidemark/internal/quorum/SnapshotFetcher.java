package io.tidemark.internal.quorum;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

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
import org.jspecify.annotations.Nullable;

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

  final FollowerIdentity identity;
  private final QuorumSettings settings;
  private final RetryState partRetry;

  /** The first response, which identifies the snapshot, or null until it has arrived. */
  private @Nullable FetchSnapshotResponse firstResponse;

  private ByteBuffer received = ByteBuffer.allocate(0);

  SnapshotFetcher(
      FollowerIdentity identity, QuorumSettings settings, RequestIdGenerator requestIds) {
    this.identity = identity;
    this.settings = settings;
    this.partRetry = new RetryState(requestIds);
  }

  void requestNextPart(QuorumStep step) {
    long requestId = partRetry.beginAttempt(step.now() + settings.requestTimeoutNanos());
    FetchSnapshotRequest request =
        new FetchSnapshotRequest(
            identity.self(),
            requireNonNull(identity.directoryId(), "every quorum member has a directory ID"),
            identity.leaderEpoch(),
            firstResponse == null ? FetchSnapshotRequest.LATEST : firstResponse.snapshotEnd(),
            firstResponse == null ? -1 : firstResponse.snapshotEpoch(),
            received.position(),
            settings.fetchMaxBytes());
    step.replicate(out -> out.add(new Send(requestId, identity.leader(), request)));
  }

  boolean awaitsResponse(long requestId) {
    return partRetry.awaitsResponse(requestId);
  }

  /**
   * Adds a part to the download and requests the next one. Returns the snapshot once it is complete
   * and valid, and null until then.
   */
  @Nullable QuorumLogSnapshot handleResponse(FetchSnapshotResponse response, QuorumStep step) {
    partRetry.complete(step.now() + settings.retryBackoffNanos());
    boolean isSnapshotReplaced =
        response.error() == ErrorCode.SNAPSHOT_NOT_FOUND
            || response.error() == ErrorCode.POSITION_OUT_OF_RANGE;
    if (isSnapshotReplaced) {
      discardReceivedParts();
    }
    if (response.error() != ErrorCode.NONE) {
      return null;
    }
    if (firstResponse == null && isPlausibleSnapshot(response)) {
      firstResponse = response;
      received = ByteBuffer.allocate((int) response.size());
    }
    if (firstResponse == null || !appendPart(response, firstResponse)) {
      return null;
    }
    if (received.hasRemaining()) {
      requestNextPart(step);
      return null;
    }
    received.flip();
    if (!isValidContent(received)) {
      String message = "rejected a damaged snapshot from broker %s; fetching it again";
      step.replicate(out -> out.add(Report.warning(message.formatted(identity.leader()))));
      discardReceivedParts();
      return null;
    }
    partRetry.complete(NEVER);
    return new QuorumLogSnapshot(
        firstResponse.snapshotEnd(),
        firstResponse.snapshotEpoch(),
        firstResponse.voters(),
        received);
  }

  private void discardReceivedParts() {
    firstResponse = null;
    received = ByteBuffer.allocate(0);
  }

  /**
   * Returns whether all batches of the snapshot are intact. A member that stored a damaged snapshot
   * could never start again, because it has no other records.
   */
  private static boolean isValidContent(ByteBuffer content) {
    try {
      RecordBatches.parse(content.duplicate()).forEach(RecordBatch::validate);
      return true;
    } catch (CorruptRecordException e) {
      return false;
    }
  }

  /**
   * Appends the part if it continues the snapshot that began with {@code first}, and returns
   * whether it does.
   */
  private boolean appendPart(FetchSnapshotResponse response, FetchSnapshotResponse first) {
    boolean fits =
        response.snapshotEnd() == first.snapshotEnd()
            && response.snapshotEpoch() == first.snapshotEpoch()
            && response.size() == first.size()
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
        && response.snapshotEpoch() <= identity.leaderEpoch()
        && !response.voters().isEmpty();
  }

  void retryIfDue(QuorumStep step) {
    if (partRetry.isDue(step.now())) {
      requestNextPart(step);
    }
  }

  long nextDeadline() {
    return partRetry.nextSendAt();
  }
}
