package io.tidemark.internal.quorum;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.quorum.model.ElectionReason;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The follower role of a controller quorum member during one epoch. It copies the leader's metadata
 * log with the same {@link FollowerCore} as partitions use, and fetches a snapshot if the leader
 * has deleted the records that it needs. It also tracks the fetch timeout, after which a voter
 * starts an election.
 *
 * <p>Invariant: committed records are never truncated. If a leader demands that, the member reports
 * a fatal error and stops taking part in the quorum.
 */
final class QuorumFollower {
  /**
   * For how many fetch timeouts a newly elected leader is safe from being timed out. A process that
   * becomes the controller for the first time loads and links the controller's code, and sends no
   * responses meanwhile. With little CPU time that can take a second, and its successor would need
   * just as long.
   */
  private static final int NEW_LEADER_TIMEOUTS = 3;

  private final FollowerCore core;
  private final VoterSet voters;
  private final QuorumSettings settings;
  private final LogWriter writer;
  private final long initialHighWatermark;
  private final RequestIdGenerator requestIds;
  private long fetchDeadlineNanos;
  private long lastContactNanos;

  /** The end of a new leader's grace period, before which the fetch timeout does not expire. */
  private long graceEndNanos;

  private boolean hasFetched;

  /** Whether the leader has resigned or was reported dead. */
  private boolean isLeaderSuspected;

  /** The current fetch of the leader's snapshot, or null. The log does not change meanwhile. */
  private @Nullable SnapshotFetcher snapshotFetcher;

  private @Nullable String fatalError;

  QuorumFollower(
      FollowerIdentity identity, VoterSet voters, QuorumSettings settings, InitialState initial) {
    this.core =
        new FollowerCore(
            identity,
            settings.replication(),
            initial.writer(),
            initial.initialHighWatermark(),
            initial.requestIds());
    this.requestIds = initial.requestIds();
    this.voters = voters;
    this.settings = settings;
    this.writer = initial.writer();
    this.initialHighWatermark = initial.initialHighWatermark();
  }

  /**
   * The state that a new follower inherits from the member's earlier roles.
   *
   * @param initialHighWatermark the highest high watermark that this member has ever known
   */
  record InitialState(LogWriter writer, long initialHighWatermark, RequestIdGenerator requestIds) {}

  /**
   * Starts the fetch timeout and sends the first fetch.
   *
   * @param isNewLeader whether this member has just seen the leader's election
   */
  void start(boolean isNewLeader, QuorumStep step) {
    if (isNewLeader) {
      graceEndNanos = step.now() + NEW_LEADER_TIMEOUTS * settings.fetchTimeoutNanos();
    }
    renewFetchDeadline(step);
    replicate(step, out -> core.start(out));
  }

  int leaderId() {
    return core.identity().leader();
  }

  long highWatermark() {
    return core.highWatermark();
  }

  /**
   * Returns whether the leader is known to be alive. If so, this member does not support an
   * election (KIP-996).
   */
  boolean hasLiveLeader() {
    return hasFetched && !isLeaderSuspected;
  }

  /** Returns why this member must stop taking part in the quorum, or null if it can continue. */
  @Nullable String fatalError() {
    return fatalError;
  }

  /**
   * Returns whether this fetch is outstanding. Responses to unknown or abandoned fetches must be
   * ignored.
   */
  boolean awaitsFetch(long requestId) {
    return snapshotFetcher == null && core.awaits(requestId);
  }

  boolean awaitsSnapshot(long requestId) {
    return snapshotFetcher != null && snapshotFetcher.awaitsResponse(requestId);
  }

  /**
   * Replicates the leader's response, or starts to download a snapshot if the leader no longer has
   * the requested records.
   */
  void handleFetchResponse(long requestId, FetchResponse response, QuorumStep step) {
    if (core.isReadyForResponse(requestId) && response.error() == ErrorCode.SNAPSHOT_NEEDED) {
      renewFetchDeadline(step);
      snapshotFetcher = new SnapshotFetcher(core.identity(), settings, requestIds);
      snapshotFetcher.requestNextPart(step);
      return;
    }
    if (core.isReadyForResponse(requestId) && response.error() == ErrorCode.NONE) {
      hasFetched = true;
      renewFetchDeadline(step);
    }
    FetchResponse adjusted = withLocalLogStartOffset(response);
    replicate(step, out -> core.handleFetchResponse(requestId, adjusted, out));
  }

  /**
   * Replaces the leader's log start offset by this member's own. A member deletes records only
   * after its own snapshot, not because the leader has deleted them.
   */
  private FetchResponse withLocalLogStartOffset(FetchResponse response) {
    return new FetchResponse(
        response.error(),
        response.highWatermark(),
        response.lastStableOffset(),
        Math.min(writer.log().startOffset(), response.highWatermark()),
        response.diverging(),
        response.currentLeader(),
        response.abortedTransactions(),
        response.preferredReadReplica(),
        response.records());
  }

  /**
   * Adds a part to the snapshot download, and replaces the log by the snapshot once it is complete.
   * Call this only if {@link #awaitsSnapshot} is true.
   */
  void handleFetchSnapshotResponse(FetchSnapshotResponse response, QuorumStep step) {
    if (writer.isBusy()) {
      return;
    }
    if (response.error() == ErrorCode.NONE) {
      renewFetchDeadline(step);
    }
    if (snapshotFetcher == null) {
      throw new IllegalStateException("no snapshot is being fetched");
    }
    QuorumLogSnapshot completeSnapshot = snapshotFetcher.handleResponse(response, step);
    if (completeSnapshot == null) {
      return;
    }
    long committedOffset = Math.max(initialHighWatermark, core.highWatermark());
    if (completeSnapshot.endOffset() < committedOffset) {
      fatalError =
          "leader %s of epoch %s wants to replace this log by a %s, but this log is committed up to offset %s"
              .formatted(
                  leaderId(), core.identity().leaderEpoch(), completeSnapshot, committedOffset);
    } else {
      step.replicate(out -> writer.write(new SnapshotInstalled(completeSnapshot), out));
    }
  }

  void handleOffsetsForLeaderEpochResponse(
      long requestId, OffsetsForLeaderEpochResponse response, QuorumStep step) {
    replicate(step, out -> core.handleOffsetsForLeaderEpochResponse(requestId, response, out));
  }

  /**
   * Handles a finished write. It restarts the fetch timeout, so that a slow local disk is not
   * mistaken for a silent leader.
   */
  void handlePersisted(LogEvent event, QuorumStep step) {
    renewFetchDeadline(step);
    replicate(step, out -> core.handlePersisted(out));
    if (event instanceof SnapshotInstalled) {
      snapshotFetcher = null;
      replicate(step, out -> core.start(out));
    }
  }

  void handleTimePassed(QuorumStep step) {
    if (snapshotFetcher != null) {
      snapshotFetcher.retryIfDue(step);
      return;
    }
    replicate(step, out -> core.handleTimePassed(out));
  }

  /**
   * Brings the fetch timeout forward, because the leader has resigned or was reported dead. A late
   * response from the leader does not extend the timeout again.
   */
  void suspectLeader(long electionDeadlineNanos) {
    isLeaderSuspected = true;
    fetchDeadlineNanos = Math.min(fetchDeadlineNanos, electionDeadlineNanos);
  }

  /** Returns whether the leader has been silent for too long or was reported dead. */
  boolean isFetchTimedOut(long nowNanos) {
    return nowNanos >= fetchDeadlineNanos && !writer.isBusy();
  }

  /**
   * Postpones the fetch timeout by the duration of a process pause, during which this member could
   * not receive responses.
   */
  void handleProcessPause(long pauseNanos) {
    if (!isLeaderSuspected) {
      fetchDeadlineNanos += pauseNanos;
    }
  }

  /** Returns an election reason that states for how long the leader has not responded. */
  ElectionReason fetchTimeoutReason(long nowNanos) {
    return new ElectionReason.LeaderSilent(
        leaderId(), NANOSECONDS.toMillis(nowNanos - lastContactNanos), settings.fetchTimeoutMs());
  }

  /**
   * Sets a new fetch deadline, and stops treating the silent leader as alive, so that this member
   * grants pre-votes. It may be a new voter whose log does not say so yet, and the others may need
   * its vote.
   */
  void resetFetchTimeout(long deadlineNanos) {
    hasFetched = false;
    fetchDeadlineNanos = deadlineNanos;
  }

  /**
   * Restarts the fetch timeout. The voters' deadlines are staggered over a quarter of the timeout,
   * so that they do not split the vote when the leader dies.
   */
  private void renewFetchDeadline(QuorumStep step) {
    if (!isLeaderSuspected) {
      lastContactNanos = step.now();
      long timeoutNanos = settings.fetchTimeoutNanos();
      int self = core.identity().self();
      fetchDeadlineNanos =
          Math.max(step.now() + timeoutNanos, graceEndNanos)
              + voters.electionDelayNanos(self, timeoutNanos / 4, step);
    }
  }

  long nextDeadline() {
    if (writer.isBusy()) {
      return NEVER;
    }
    return Math.min(
        fetchDeadlineNanos,
        snapshotFetcher == null ? core.nextDeadline() : snapshotFetcher.nextDeadline());
  }

  /**
   * Runs replication logic, but fails the member instead of truncating committed records. A
   * legitimate leader has those records, so such a truncation proves that some member has lost
   * votes or acknowledged records, and carrying it out would hide the loss.
   */
  private void replicate(QuorumStep step, Consumer<ReplicaStep> work) {
    ReplicaStep out = new ReplicaStep(step.now());
    work.accept(out);
    core.checkInvariants(out);
    for (ReplicaEffect effect : out.effects()) {
      if (effect instanceof ReplicaEffect.Persist persist
          && discardsCommittedRecords(persist.event())) {
        return;
      }
    }
    out.effects().forEach(effect -> step.add(new QuorumEffect.Replicate(effect)));
  }

  /**
   * Returns whether writing the event would discard committed records, and if so, records a fatal
   * error.
   */
  private boolean discardsCommittedRecords(LogEvent event) {
    long committedOffset = Math.max(initialHighWatermark, core.highWatermark());
    if (event instanceof LogTruncated truncation && truncation.endOffset() < committedOffset) {
      fatalError =
          "leader %s of epoch %s wants to truncate this log to offset %s, but it is committed up to offset %s"
              .formatted(
                  leaderId(),
                  core.identity().leaderEpoch(),
                  truncation.endOffset(),
                  committedOffset);
    } else if (event instanceof LogRestarted restarted) {
      fatalError =
          "leader %s of epoch %s has no records before offset %s, but this log ends at offset %s"
              .formatted(
                  leaderId(),
                  core.identity().leaderEpoch(),
                  restarted.startOffset(),
                  writer.log().endOffset());
    }
    return fatalError != null;
  }
}
