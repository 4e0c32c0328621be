package io.tidemark.internal.quorum;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Fetches metadata from the controller quorum's leader straight into memory while this node's copy
 * of the metadata log cannot be written.
 *
 * <p>Normally a node applies metadata only after storing it. Without this fallback, a node with a
 * hanging or failed disk would lose track of the active controller, and would not learn of new
 * partition leaders and ACLs.
 *
 * <p>Invariant: it fetches as a consumer does, so it receives only committed records and
 * acknowledges nothing. It therefore has no influence on any election or commit.
 */
final class FallbackMetadataFetcher {
  /**
   * This class's request IDs start far above those of normal replication, so that the responses can
   * be told apart.
   */
  private static final long FIRST_REQUEST_ID = 1L << 62;

  /**
   * A directory ID that no voter has, so that the leader does not count these requests as contact
   * with a voter.
   */
  private static final UUID NO_DIRECTORY = new UUID(0, 0);

  private static final int MAX_TIMEOUT_FACTOR = 16;

  private final int self;
  private final QuorumSettings settings;
  private final RoleTransitions roles;

  /**
   * The offset below which the node has all committed records. Nothing is fetched while it is 0.
   */
  private long fetchOffset;

  /**
   * Whether this node has led or fetched successfully since it started. Until then, its directory
   * may be an outdated copy, which must not receive metadata.
   */
  private boolean wasAcceptedByQuorum;

  private boolean active;
  private boolean backingOff;
  private int targetVoter = RoleTransitions.NO_NODE;
  private int leaderId = RoleTransitions.NO_NODE;
  private int epoch;
  private final RequestIdGenerator requestIds = new RequestIdGenerator(FIRST_REQUEST_ID);
  private final RetryState fetchRetry = new RetryState(requestIds);

  /**
   * When the current fetch was first sent. A response to any of its retries is accepted, because
   * committed records are the same on all voters.
   */
  private long firstSentNanos;

  /**
   * Multiplies the request timeout. It doubles with each late response, so that a slow leader is
   * not taken for dead, and a timely response resets it.
   */
  private int timeoutFactor = 1;

  /** The snapshot download in progress; null unless the leader has deleted the next records. */
  private @Nullable SnapshotFetcher snapshotFetcher;

  FallbackMetadataFetcher(int self, QuorumSettings settings, RoleTransitions roles) {
    this.self = self;
    this.settings = settings;
    this.roles = roles;
  }

  static boolean ownsRequestId(long requestId) {
    return requestId >= FIRST_REQUEST_ID;
  }

  /**
   * Records that the node has applied the metadata below this offset, so that it is not fetched
   * again.
   */
  void recordAppliedOffset(long endOffset) {
    fetchOffset = Math.max(fetchOffset, endOffset);
  }

  /**
   * Returns the leader from which metadata is being fetched, or −1 while the fallback is inactive
   * or is looking for the leader.
   */
  int leaderId() {
    return leaderId;
  }

  int epoch() {
    return epoch;
  }

  /**
   * Starts, continues or stops the fallback. Once started, it runs until the local log has caught
   * up.
   *
   * @param knownLeader the leader that the node knows, in {@code knownEpoch}
   */
  void poll(int knownLeader, int knownEpoch, QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    if (roles.leaderRole() != null || (follower != null && follower.hasLiveLeader())) {
      wasAcceptedByQuorum = true;
    }
    boolean isBehind =
        roles.voteStore.isPending() || roles.highWatermark() < fetchOffset || roles.epoch() < epoch;
    boolean isNeeded = mayFetch() && (step.now() >= activationTimeNanos() || (active && isBehind));
    if (!isNeeded) {
      active = false;
      leaderId = RoleTransitions.NO_NODE;
      snapshotFetcher = null;
      fetchRetry.complete(NEVER);
    } else if (!active) {
      active = true;
      timeoutFactor = 1;
      leaderId = knownLeader == self ? RoleTransitions.NO_NODE : knownLeader;
      epoch = leaderId == RoleTransitions.NO_NODE ? 0 : knownEpoch;
      targetVoter = leaderId == RoleTransitions.NO_NODE ? nextVoter() : leaderId;
      sendFetch(step);
    } else if (fetchRetry.isDue(step.now())) {
      if (!backingOff) {
        // The request has timed out, so try the next voter.
        leaderId = RoleTransitions.NO_NODE;
        targetVoter = nextVoter();
      }
      sendFetch(step);
    }
  }

  private boolean mayFetch() {
    return wasAcceptedByQuorum
        && fetchOffset > 0
        && roles.leaderRole() == null
        && roles.state() != QuorumState.STOPPED
        && !roles.voters().without(self).isEmpty();
  }

  /**
   * Returns when the fallback must start: at once if the log has failed, and otherwise when the
   * current write has lasted a quarter of the fetch timeout.
   */
  private long activationTimeNanos() {
    LogWriter writer = roles.voteStore.writer();
    if (roles.state() == QuorumState.FAILED) {
      return 0;
    }
    return writer.isBusy() ? writer.writeStartNanos() + settings.fetchTimeoutNanos() / 4 : NEVER;
  }

  private int nextVoter() {
    List<Integer> others = roles.voters().without(self).stream().map(Voter::id).toList();
    return others.isEmpty()
        ? targetVoter
        : others.get((others.indexOf(targetVoter) + 1) % others.size());
  }

  private void sendFetch(QuorumStep step) {
    FetchRequest request =
        FetchRequest.forConsumer(
            PartitionId.METADATA,
            -1,
            fetchOffset,
            settings.fetchMaxWaitMs(),
            settings.fetchMaxBytes());
    long id = startRequestTimeout(step);
    step.replicate(out -> out.add(new Send(id, targetVoter, request)));
  }

  /** Starts the timeout of the request that is being sent, and returns the ID for a fetch. */
  private long startRequestTimeout(QuorumStep step) {
    if (!fetchRetry.isOpen()) {
      firstSentNanos = step.now();
    }
    backingOff = false;
    return fetchRetry.beginAttempt(step.now() + timeoutFactor * timeoutNanos());
  }

  private long timeoutNanos() {
    return MILLISECONDS.toNanos(settings.fetchMaxWaitMs()) + settings.requestTimeoutNanos();
  }

  void handleResponse(long requestId, ReplicaResponse response, QuorumStep step) {
    if (snapshotFetcher != null && snapshotFetcher.awaitsResponse(requestId)) {
      handleFetchSnapshotResponse(snapshotFetcher, (FetchSnapshotResponse) response, step);
    } else if (fetchRetry.awaitsResponse(requestId)) {
      handleFetchResponse((FetchResponse) response, step);
    }
  }

  private void handleFetchResponse(FetchResponse response, QuorumStep step) {
    ErrorCode error = response.error();
    if (error != ErrorCode.NONE && error != ErrorCode.SNAPSHOT_NEEDED) {
      int hintedLeaderId = response.currentLeader().leaderId();
      leaderId = RoleTransitions.NO_NODE;
      boolean isUsefulHint =
          hintedLeaderId != RoleTransitions.NO_NODE
              && hintedLeaderId != self
              && hintedLeaderId != targetVoter;
      targetVoter = isUsefulHint ? hintedLeaderId : nextVoter();
      backOff(step);
      return;
    }
    recordLeaderResponse(response.currentLeader(), step);
    if (error == ErrorCode.SNAPSHOT_NEEDED) {
      FollowerIdentity identity =
          new FollowerIdentity(PartitionId.METADATA, self, -1, NO_DIRECTORY, leaderId, epoch);
      if (snapshotFetcher == null || !snapshotFetcher.identity.equals(identity)) {
        snapshotFetcher = new SnapshotFetcher(identity, settings, requestIds);
      }
      snapshotFetcher.requestNextPart(step);
      startRequestTimeout(step);
      return;
    }
    snapshotFetcher = null;
    if (acceptRecords(response.records(), step)) {
      sendFetch(step);
    } else {
      backOff(step);
    }
  }

  /**
   * Completes the outstanding request, remembers the leader that responded, and adapts the timeout
   * to the response time.
   */
  private void recordLeaderResponse(FetchResponse.CurrentLeader current, QuorumStep step) {
    long elapsedTimeouts = (step.now() - firstSentNanos) / timeoutNanos();
    if (elapsedTimeouts == 0) {
      timeoutFactor = 1;
    } else if (elapsedTimeouts >= timeoutFactor) {
      timeoutFactor = Math.min(2 * timeoutFactor, MAX_TIMEOUT_FACTOR);
    }
    fetchRetry.complete(step.now());
    leaderId = current.leaderId();
    targetVoter = leaderId;
    epoch = current.leaderEpoch();
  }

  /** Passes new records on to the node, or returns false if they are corrupt or leave a gap. */
  private boolean acceptRecords(ByteBuffer records, QuorumStep step) {
    long end = fetchOffset;
    try {
      for (RecordBatch batch : RecordBatches.parse(records.duplicate())) {
        batch.validate();
        if (batch.baseOffset() > end) {
          return false;
        }
        end = Math.max(end, batch.nextOffset());
      }
    } catch (CorruptRecordException e) {
      return false;
    }
    if (end > fetchOffset) {
      fetchOffset = end;
      step.add(new QuorumEffect.RecordsRead(records, end));
    }
    return true;
  }

  /**
   * Handles a part of the snapshot. After an error, the download starts again from the beginning.
   */
  private void handleFetchSnapshotResponse(
      SnapshotFetcher download, FetchSnapshotResponse response, QuorumStep step) {
    if (response.error() != ErrorCode.NONE) {
      snapshotFetcher = null;
      backOff(step);
      return;
    }
    recordLeaderResponse(response.currentLeader(), step);
    QuorumLogSnapshot completeSnapshot = download.handleResponse(response, step);
    if (completeSnapshot == null) {
      startRequestTimeout(step);
    } else {
      snapshotFetcher = null;
      recordAppliedOffset(completeSnapshot.endOffset());
      step.add(new QuorumEffect.SnapshotRead(completeSnapshot));
      sendFetch(step);
    }
  }

  private void backOff(QuorumStep step) {
    backingOff = true;
    fetchRetry.retryAt(step.now() + settings.retryBackoffNanos());
  }

  long nextDeadline() {
    if (active) {
      return fetchRetry.nextSendAt();
    }
    return mayFetch() ? activationTimeNanos() : NEVER;
  }
}
