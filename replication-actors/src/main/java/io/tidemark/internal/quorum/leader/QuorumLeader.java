package io.tidemark.internal.quorum.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.quorum.leader.VoterChangeHandler.ChangeDecision;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoteStore;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.leader.CommitRule;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.leader.SlowLeaderDiskDetector;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The leader role of a controller quorum member during one epoch. It appends to the metadata log,
 * serves fetches and snapshots, and changes the set of voters.
 *
 * <p>Replication uses the same {@link LeaderCore} as partitions do, except that a record is
 * committed by a majority of the voters instead of the in-sync replicas. This class also detects
 * when the leader should resign, because a majority has stopped fetching or its own disk is slower
 * than the followers' and keeps delaying commits.
 */
public final class QuorumLeader {
  private static final int CONTROL_BATCH_BYTES = 128;

  /** Kafka's type for a leader change control record (KIP-595). */
  private static final short LEADER_CHANGE = 2;

  private final int self;
  private final QuorumSettings settings;
  private final VoteStore voteStore;
  private final LogWriter writer;
  private final SlowLeaderDiskDetector slowDiskDetector;
  private final LeaderCore core;
  private final VoterChangeHandler voterChanges;
  private final QuorumAppendBuffer appends;
  private final VoterLivenessTracker liveness;
  private final QuorumLeadershipCheck leadershipCheck;
  private final HelloRequest hello;
  private final long slowVotersNanos;

  /** When BeginQuorumEpoch is next sent to the voters that do not fetch. */
  private long nextAnnouncementNanos = NEVER;

  public QuorumLeader(
      int self, int epoch, VoterSet voters, QuorumSettings settings, InitialState initial) {
    this.self = self;
    this.settings = settings;
    this.voteStore = initial.voteStore();
    this.writer = voteStore.writer();
    this.slowDiskDetector = new SlowLeaderDiskDetector(writer, settings.fetchTimeoutNanos() / 2);
    long end = writer.log().endOffset();
    this.core =
        new LeaderCore(
            new CurrentLeader(self, epoch),
            writer,
            initial.commitRule(),
            new QuorumFetchPolicy(),
            initial.highWatermark());
    long votersOffset = writer.log().quorum().voterSets().latestOffset();
    this.liveness = initial.liveness();
    this.hello = initial.hello();
    this.slowVotersNanos = initial.slowVotersNanos();
    this.voterChanges = new VoterChangeHandler(core, liveness, voters, votersOffset);
    this.leadershipCheck =
        new QuorumLeadershipCheck(self, epoch, voterChanges::voters, settings.retryBackoffNanos());
    // The epoch's first record, which start() writes, gets the current log end offset.
    this.appends = new QuorumAppendBuffer(epoch, writer, end + 1);
  }

  /**
   * The state and the collaborators with which a newly elected leader starts.
   *
   * @param hello contains this leader's address
   * @param slowVotersNanos how much longer the voters may be silent, because their votes were slow
   */
  public record InitialState(
      VoteStore voteStore,
      CommitRule commitRule,
      long highWatermark,
      VoterLivenessTracker liveness,
      HelloRequest hello,
      long slowVotersNanos) {}

  /**
   * Appends the first record of the epoch. When it is committed, all records of older epochs are
   * committed too (Raft §8).
   */
  public void start(QuorumStep step) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, CONTROL_BATCH_BYTES);
    ByteBuffer key = ByteBuffer.allocate(4).putShort((short) 0).putShort(LEADER_CHANGE).flip();
    ByteBuffer value = ByteBuffer.allocate(8).putInt(self).putInt(core.epoch()).flip();
    builder.append(0, key, value, List.of());
    ByteBuffer first = builder.buildControl(core.epochStartOffset(), core.epoch());
    step.replicate(
        out -> {
          core.start(out);
          writer.write(new BatchesAppended(first, core.highWatermark()), out);
        });
  }

  public int epoch() {
    return core.epoch();
  }

  public long highWatermark() {
    return core.highWatermark();
  }

  public long endOffset() {
    return appends.endOffset();
  }

  /** Returns whether the first record of the epoch is committed. */
  public boolean hasCommittedInEpoch() {
    return core.highWatermark() > core.epochStartOffset();
  }

  /**
   * Handles a request for the metadata log. Every request gets a response, immediately or later.
   */
  public void handleRequest(long token, ReplicaRequest<?> request, QuorumStep step) {
    switch (request) {
      case FetchRequest fetch -> handleFetch(token, fetch, step);
      case FetchSnapshotRequest snapshotRequest ->
          handleFetchSnapshot(token, snapshotRequest, step);
      case OffsetsForLeaderEpochRequest epochRequest ->
          step.replicate(out -> core.handleOffsetsForLeaderEpoch(token, epochRequest, out));
      default ->
          step.respond(
              token,
              request.errorResponse(
                  ErrorCode.INVALID_REQUEST,
                  core.currentLeader(),
                  "clients cannot write to the metadata log; send requests to the controller instead"));
    }
  }

  private void handleFetch(long token, FetchRequest request, QuorumStep step) {
    if (request.fetcher() instanceof Fetcher.Follower follower) {
      handleFollowerFetch(token, request, follower, step);
    } else if (request.fetcher() instanceof Fetcher.Consumer consumer) {
      handleConsumerFetch(token, request, consumer, step);
    } else {
      throw new IllegalArgumentException("unknown fetcher in " + request);
    }
  }

  /**
   * Handles a follower's fetch. Any fetch with this epoch proves that the voter follows, whatever
   * its log contains.
   */
  private void handleFollowerFetch(
      long token, FetchRequest request, Fetcher.Follower follower, QuorumStep step) {
    if (request.leaderEpoch() == core.epoch()) {
      recordContact(follower.replicaId(), follower.directoryId(), step);
    }
    if (needsSnapshot(request)) {
      step.respond(token, snapshotNeededResponse());
    } else {
      step.replicate(out -> core.handleFollowerFetch(token, request, follower, out));
    }
  }

  private void handleConsumerFetch(
      long token, FetchRequest request, Fetcher.Consumer consumer, QuorumStep step) {
    if (request.fetchOffset() < core.startOffset() && core.isStarted()) {
      step.respond(token, snapshotNeededResponse());
    } else {
      step.replicate(out -> core.handleConsumerFetch(token, request, consumer, out));
    }
  }

  private FetchResponse snapshotNeededResponse() {
    return FetchResponse.failed(ErrorCode.SNAPSHOT_NEEDED, self, core.epoch());
  }

  /**
   * Returns whether the follower needs a snapshot. Its log then cannot be compared with the
   * leader's, because the records before this log's start are deleted together with their epochs
   * (KIP-630).
   */
  private boolean needsSnapshot(FetchRequest request) {
    LogState log = writer.log();
    long start = log.startOffset();
    if (start == 0 || checkEpoch(request.leaderEpoch()) != ErrorCode.NONE) {
      return false;
    }
    int epochBeforeStart = log.quorum().startEpoch();
    return request.fetchOffset() < start
        || request.lastFetchedEpoch() < epochBeforeStart
        || (request.fetchOffset() == start && request.lastFetchedEpoch() != epochBeforeStart);
  }

  private ErrorCode checkEpoch(int requestEpoch) {
    if (requestEpoch < core.epoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    return requestEpoch > core.epoch() || !core.isStarted()
        ? ErrorCode.UNKNOWN_LEADER_EPOCH
        : ErrorCode.NONE;
  }

  /** Sends a part of the snapshot. The request counts as a sign of life, like a fetch. */
  private void handleFetchSnapshot(long token, FetchSnapshotRequest request, QuorumStep step) {
    QuorumLogSnapshot snapshot = writer.log().snapshot();
    boolean isLatest =
        request.snapshotEnd() == snapshot.endOffset()
            && request.snapshotEpoch() == snapshot.epoch();
    int size = snapshot.content().remaining();
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error == ErrorCode.NONE) {
      recordContact(request.replicaId(), request.directoryId(), step);
      if (size == 0 || (request.snapshotEnd() != FetchSnapshotRequest.LATEST && !isLatest)) {
        error = ErrorCode.SNAPSHOT_NOT_FOUND;
      } else if (request.position() < 0 || request.position() >= size) {
        error = ErrorCode.POSITION_OUT_OF_RANGE;
      }
    }
    if (error != ErrorCode.NONE) {
      step.respond(token, FetchSnapshotResponse.failed(error, self, core.epoch()));
      return;
    }
    int position = (int) request.position();
    int length = Math.min(size - position, Math.max(1, request.maxBytes()));
    ByteBuffer content = snapshot.content();
    step.respond(
        token,
        new FetchSnapshotResponse(
            ErrorCode.NONE,
            new CurrentLeader(self, core.epoch()),
            snapshot.endOffset(),
            snapshot.epoch(),
            snapshot.voters(),
            size,
            position,
            content.slice(content.position() + position, length)));
  }

  /**
   * Records a request as a sign that its sender follows this leader, unless the sender has a
   * voter's ID but not that voter's directory.
   */
  private void recordContact(int replica, @Nullable UUID directory, QuorumStep step) {
    if (voters().contains(replica, directory) || !voters().contains(replica)) {
      liveness.recordFetch(replica, step.now());
    }
  }

  /** Records a pause of this leader's process, during which it could not read any fetch. */
  public void handleProcessPause(long pauseNanos, long nowNanos) {
    liveness.handleProcessPause(pauseNanos, nowNanos);
  }

  /** Treats a voter as silent until its next fetch, because its process was reported dead. */
  public void suspectVoter(int voter) {
    liveness.suspect(voter);
  }

  public void append(ByteBuffer batches, QuorumStep step) {
    appends.append(batches, core.highWatermark(), step);
  }

  /** Starts to check with the voters that this leader has not been replaced. */
  public void checkLeadership(long token, QuorumStep step) {
    leadershipCheck.start(token, step);
  }

  public void handleConfirmEpochResponse(
      long requestId, ConfirmEpochResponse response, QuorumStep step) {
    leadershipCheck.handleResponse(requestId, response, step);
  }

  public QuorumDescription describe(long nowNanos) {
    return QuorumDescriber.describe(core, voters(), endOffset(), nowNanos);
  }

  public VoterSet voters() {
    return voterChanges.voters();
  }

  /** Changes the voters. The new set is valid immediately, before it is committed (KIP-853). */
  public void changeVoters(long token, VoterChange change, QuorumStep step) {
    ChangeDecision decision = voterChanges.decide(change, step.now());
    switch (decision) {
      case VoterChangeHandler.Accepted accepted -> appendVoters(token, accepted.voters(), step);
      case VoterChangeHandler.AlreadyApplied _ ->
          step.add(QuorumEffect.RespondToVoterChange.success(token));
      case VoterChangeHandler.Rejection rejection ->
          step.add(
              new QuorumEffect.RespondToVoterChange(token, rejection.error(), rejection.message()));
    }
  }

  private void appendVoters(long token, VoterSet newVoters, QuorumStep step) {
    long offset = appends.endOffset();
    voterChanges.recordAppended(newVoters, offset, token);
    step.add(new QuorumEffect.VotersAppended(offset));
    appends.append(VotersRecord.createBatch(newVoters.list()), core.highWatermark(), step);
  }

  /** Responds to the pending request to change the voters, if that change is now committed. */
  public void maybeCompleteVoterChange(QuorumStep step) {
    voterChanges.maybeComplete(step);
  }

  /** Returns whether this leader's own removal from the voters is committed. */
  public boolean isRemovedFromVoters() {
    return voterChanges.isCommitted() && !voters().contains(self);
  }

  /**
   * Handles a finished write: starts to write the buffered appends, and advances the high
   * watermark. Once the start of the epoch is durable, the leader also announces itself.
   */
  public void handlePersisted(LogEvent event, QuorumStep step) {
    slowDiskDetector.handlePersisted(event);
    if (event instanceof LeaderEpochStarted) {
      core.markEpochStarted();
      sendBeginQuorumEpoch(step);
    }
    appends.maybeWrite(core.highWatermark(), step);
    step.replicate(out -> core.advanceHighWatermark(out));
  }

  public void handleTimePassed(QuorumStep step) {
    if (step.now() >= nextAnnouncementNanos) {
      sendBeginQuorumEpoch(step);
    }
    step.replicate(out -> core.completeDelayedFetches(out));
    leadershipCheck.advance(step);
  }

  /**
   * Sends BeginQuorumEpoch to voters that do not fetch, because they may not know this leader or
   * its address.
   */
  private void sendBeginQuorumEpoch(QuorumStep step) {
    nextAnnouncementNanos = step.now() + settings.electionTimeoutNanos() / 2;
    for (Voter voter : voters().without(self)) {
      if (!liveness.isKnownToBeAlive(voter.id(), step.now())) {
        step.add(new QuorumEffect.SendHello(voter.address(), hello));
        step.add(
            new QuorumEffect.SendBeginEpoch(
                voter.id(), new BeginQuorumEpoch(core.epoch(), self, voter.directoryId())));
      }
    }
  }

  public boolean hasLostMajority(long nowNanos) {
    return nowNanos >= majorityDeadlineNanos();
  }

  /** Returns for how long no majority of the voters has fetched. */
  public long majoritySilenceMs(long nowNanos) {
    return NANOSECONDS.toMillis(nowNanos - liveness.lastMajorityFetchNanos(voters()));
  }

  /**
   * Returns when the leader must resign for lack of fetches. Slow disks extend the time, because a
   * follower does not fetch while it writes.
   */
  private long majorityDeadlineNanos() {
    long deadlineNanos = liveness.majorityDeadlineNanos(voters());
    return deadlineNanos == NEVER
        ? deadlineNanos
        : deadlineNanos + voteStore.slowDiskNanos() + slowVotersNanos;
  }

  /**
   * Returns whether this leader's disk is still writing records that a majority of other voters
   * flushed long ago, and such a majority is still alive to replace this leader.
   */
  public boolean isHeldUpByDisk(long nowNanos) {
    if (!writer.isBusy()) {
      return false;
    }
    long[] followerOffsets =
        voters().without(self).stream().mapToLong(this::flushedOffsetOf).sorted().toArray();
    int majority = voters().majority();
    return slowDiskDetector.isLagging(
            followerOffsets.length < majority
                ? -1
                : followerOffsets[followerOffsets.length - majority],
            nowNanos)
        && canBeReplaced(nowNanos);
  }

  /** Returns whether enough other voters are alive to elect a leader without this one. */
  public boolean canBeReplaced(long nowNanos) {
    return voters().without(self).stream()
            .filter(it -> liveness.isKnownToBeAlive(it.id(), nowNanos))
            .count()
        >= voters().majority();
  }

  /**
   * Returns whether one of these nodes is a live voter with this leader's whole log, for which
   * every voter, including this one, can therefore vote.
   */
  public boolean hasSuccessorAmong(Set<Integer> nodes, long nowNanos) {
    return voters().without(self).stream()
        .filter(it -> nodes.contains(it.id()) && liveness.isKnownToBeAlive(it.id(), nowNanos))
        .anyMatch(it -> flushedOffsetOf(it) >= endOffset());
  }

  /**
   * Announces this leader's resignation to the other voters. It asks the voter with the longest log
   * to stand for election first, because that voter is most likely to win.
   */
  public void sendEndQuorumEpoch(ResignationCause cause, QuorumStep step) {
    List<Voter> successors =
        voters().without(self).stream()
            .sorted(Comparator.comparingLong(this::flushedOffsetOf).reversed())
            .toList();
    List<Integer> order = successors.stream().map(Voter::id).toList();
    for (Voter successor : successors) {
      EndQuorumEpoch message =
          new EndQuorumEpoch(core.epoch(), self, successor.directoryId(), order, cause);
      step.add(new QuorumEffect.SendEndEpoch(successor.id(), message));
    }
  }

  /** Returns the log end offset that another voter has acknowledged in this epoch, or −1. */
  public long flushedOffsetOf(Voter voter) {
    FollowerProgress progress = core.followers().get(voter.id());
    return progress != null && voter.directoryId().equals(progress.directoryId())
        ? progress.endOffset()
        : FollowerProgress.UNKNOWN;
  }

  /**
   * Ends the leader role: fails the waiting requests, and tells the node that it no longer leads.
   */
  public void stopLeading(QuorumStep step) {
    step.replicate(out -> core.end(ErrorCode.NOT_LEADER_OR_FOLLOWER, out));
    voterChanges.failPendingRequest(step);
    leadershipCheck.failAll(step);
    step.add(new QuorumEffect.LostLeadership(core.epoch()));
  }

  public long nextDeadline(long nowNanos) {
    long nextRequestNanos = Math.min(nextAnnouncementNanos, leadershipCheck.nextDeadline());
    return Math.min(
        Math.min(nextRequestNanos, majorityDeadlineNanos()),
        Math.min(slowDiskDetector.nextDeadline(), core.nextDeadline(nowNanos)));
  }
}
