package io.tidemark.internal.quorum.leader;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.quorum.leader.VoterChangeHandler.ChangeDecision;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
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
import java.util.UUID;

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
  private final VoteStore store;
  private final LogWriter writer;
  private final SlowLeaderDiskDetector ownDisk;
  private final LeaderCore core;
  private final VoterChangeHandler changes;
  private final QuorumAppendBuffer appends;
  private final VoterLivenessTracker contact;
  private final HelloRequest hello;
  private final long slowVotersNanos;
  /** When BeginQuorumEpoch is next sent to the voters that do not fetch. */
  private long beginAt = NEVER;

  public QuorumLeader(int self, int epoch, VoterSet voters, QuorumSettings settings, Start from) {
    this.self = self;
    this.settings = settings;
    this.store = from.store();
    this.writer = store.writer();
    this.ownDisk = new SlowLeaderDiskDetector(writer, settings.fetchTimeoutNanos() / 2);
    long end = writer.log().endOffset();
    this.core =
        new LeaderCore(
            new CurrentLeader(self, epoch),
            writer,
            from.rule(),
            new QuorumFetchPolicy(),
            from.highWatermark());
    long votersAt = writer.log().quorum().voterSets().latestOffset();
    this.contact = from.contact();
    this.hello = from.hello();
    this.slowVotersNanos = from.slowVotersNanos();
    this.changes = new VoterChangeHandler(core, settings, contact, voters, votersAt);
    // The epoch's first record, which start() writes, gets the current log end offset.
    this.appends = new QuorumAppendBuffer(epoch, writer, end + 1);
  }

  /**
   * The state and the collaborators with which a newly elected leader starts.
   *
   * @param hello contains this leader's address
   * @param slowVotersNanos how much longer the voters may be silent, because their votes were slow
   */
  public record Start(
      VoteStore store,
      CommitRule rule,
      long highWatermark,
      VoterLivenessTracker contact,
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
    ByteBuffer first = builder.buildControl(core.epochStart(), core.epoch());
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
  public boolean isUsable() {
    return core.highWatermark() > core.epochStart();
  }

  /** Handles a request for the metadata log. Every request gets a response, immediately or later. */
  public void asked(long token, ReplicaRequest<?> request, QuorumStep step) {
    if (request instanceof FetchRequest fetch) {
      fetch(token, fetch, step);
    } else if (request instanceof FetchSnapshotRequest piece) {
      fetchSnapshot(token, piece, step);
    } else if (request instanceof OffsetsForLeaderEpochRequest end) {
      step.replicate(out -> core.offsetsForLeaderEpoch(token, end, out));
    } else {
      step.answer(
          token,
          request.refused(
              ErrorCode.INVALID_REQUEST,
              core.currentLeader(),
              "clients cannot write to the metadata log; send requests to the controller instead"));
    }
  }

  private void fetch(long token, FetchRequest request, QuorumStep step) {
    if (request.fetcher() instanceof Fetcher.Follower follower) {
      followerFetch(token, request, follower, step);
    } else if (request.fetcher() instanceof Fetcher.Consumer consumer) {
      consumerFetch(token, request, consumer, step);
    } else {
      throw new IllegalArgumentException("unknown fetcher in " + request);
    }
  }

  /**
   * Handles a follower's fetch. Any fetch with this epoch proves that the voter follows, whatever
   * its log contains.
   */
  private void followerFetch(
      long token, FetchRequest request, Fetcher.Follower follower, QuorumStep step) {
    if (request.leaderEpoch() == core.epoch()) {
      recordContact(follower.replicaId(), follower.directoryId(), step);
    }
    if (needsSnapshot(request)) {
      step.answer(token, snapshotNeeded());
    } else {
      step.replicate(out -> core.followerFetch(token, request, follower, out));
    }
  }

  private void consumerFetch(
      long token, FetchRequest request, Fetcher.Consumer consumer, QuorumStep step) {
    if (request.fetchOffset() < core.startOffset() && core.isStarted()) {
      step.answer(token, snapshotNeeded());
    } else {
      step.replicate(out -> core.consumerFetch(token, request, consumer, out));
    }
  }

  private FetchResponse snapshotNeeded() {
    return FetchResponse.failed(ErrorCode.SNAPSHOT_NEEDED, self, core.epoch());
  }

  /**
   * Returns whether the follower needs a snapshot. Its log then cannot be compared with the leader's, because the records before this log's start
   * are deleted together with their epochs (KIP-630).
   */
  private boolean needsSnapshot(FetchRequest request) {
    LogState log = writer.log();
    long start = log.startOffset();
    if (start == 0 || checkEpoch(request.leaderEpoch()) != ErrorCode.NONE) {
      return false;
    }
    int before = log.quorum().startEpoch();
    return request.fetchOffset() < start
        || request.lastFetchedEpoch() < before
        || (request.fetchOffset() == start && request.lastFetchedEpoch() != before);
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
  private void fetchSnapshot(long token, FetchSnapshotRequest request, QuorumStep step) {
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
      step.answer(token, FetchSnapshotResponse.failed(error, self, core.epoch()));
      return;
    }
    int position = (int) request.position();
    int length = Math.min(size - position, Math.max(1, request.maxBytes()));
    ByteBuffer content = snapshot.content();
    step.answer(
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

  /** Records a request as a sign that its sender follows this leader, if the sender is a voter. */
  private void recordContact(int replica, @Nullable UUID directory, QuorumStep step) {
    if (voters().contains(replica, directory)) {
      contact.fetched(replica, step.now());
    }
  }

  /** Extends the wait for the voters' fetches by the duration of a process pause, during which this leader could not receive them. */
  public void paused(long nanos) {
    contact.paused(nanos);
  }

  /** Treats a voter as silent until its next fetch, because its process was reported dead. */
  public void suspected(int voter) {
    contact.suspected(voter);
  }

  public void append(ByteBuffer batches, QuorumStep step) {
    appends.append(batches, core.highWatermark(), step);
  }

  public QuorumDescription describe(long now) {
    return QuorumDescriber.of(core, voters(), endOffset(), now);
  }

  public VoterSet voters() {
    return changes.voters();
  }

  /** Changes the voters. The new set is valid immediately, before it is committed (KIP-853). */
  public void changeVoters(long token, VoterChange change, QuorumStep step) {
    ChangeDecision decision = changes.next(change, step.now());
    if (decision instanceof VoterChangeHandler.Accepted accepted) {
      appendVoters(token, change, accepted.voters(), step);
    } else if (decision instanceof VoterChangeHandler.AlreadyApplied) {
      step.add(QuorumEffect.AnswerVoterChange.success(token));
    } else if (decision instanceof VoterChangeHandler.Rejection rejection) {
      step.add(new QuorumEffect.AnswerVoterChange(token, rejection.error(), rejection.message()));
    } else {
      throw new IllegalArgumentException("unknown decision " + decision);
    }
  }

  private void appendVoters(long token, VoterChange change, VoterSet newVoters, QuorumStep step) {
    long offset = appends.endOffset();
    changes.appended(newVoters, offset, token);
    if (change instanceof VoterChange.Add add) {
      // The new voter has so far fetched as an observer, which is not tracked. Record a fetch
      // now, or it would count as silent since the start of the epoch.
      contact.fetched(add.voter().id(), step.now());
    }
    step.add(new QuorumEffect.VotersAppended(offset));
    appends.append(VotersRecord.batch(newVoters.list()), core.highWatermark(), step);
  }

  /** Responds to the pending request to change the voters, if that change is now committed. */
  public void maybeCompleteVoterChange(QuorumStep step) {
    changes.advanced(step);
  }

  /** Returns whether this leader's own removal from the voters is committed. */
  public boolean isRemoved() {
    return changes.isCommitted() && !voters().contains(self);
  }

  /** Handles a finished write: starts to write the buffered appends, and advances the high watermark. Once the start of the epoch is durable, the leader also announces itself. */
  public void persisted(LogEvent event, QuorumStep step) {
    ownDisk.persisted(event);
    if (event instanceof LeaderEpochStarted) {
      core.epochStarted();
      begin(step);
    }
    appends.flush(core.highWatermark(), step);
    step.replicate(out -> core.advance(out));
  }

  public void timePassed(QuorumStep step) {
    if (step.now() >= beginAt) {
      begin(step);
    }
    step.replicate(out -> core.answerDelayed(out));
  }

  /**
   * Sends BeginQuorumEpoch to voters that do not fetch, because they may not know this leader or
   * its address.
   */
  private void begin(QuorumStep step) {
    beginAt = step.now() + settings.electionTimeoutNanos() / 2;
    for (Voter voter : voters().without(self)) {
      if (contact.isSilent(voter.id(), step.now())) {
        step.add(new QuorumEffect.SendHello(voter.address(), hello));
        step.add(
            new QuorumEffect.SendBegin(
                voter.id(), new BeginQuorumEpoch(core.epoch(), self, voter.directoryId())));
      }
    }
  }

  public boolean hasLostMajority(long now) {
    return now >= majorityLapsesAt();
  }

  /** Returns for how long no majority of the voters has fetched. */
  public long majoritySilenceMs(long now) {
    return NANOSECONDS.toMillis(now - contact.majorityFetchedAt(voters()));
  }

  /**
   * Returns when the leader must resign for lack of fetches. Slow disks extend the time, because a follower
   * does not fetch while it writes.
   */
  private long majorityLapsesAt() {
    long at = contact.majorityLapsesAt(voters());
    return at == NEVER ? at : at + store.slowDiskNanos() + slowVotersNanos;
  }

  /**
   * Returns whether this leader's disk is still writing records that a majority of other voters
   * flushed long ago.
   */
  public boolean isHeldUpByDisk(long now) {
    if (!writer.isBusy()) {
      return false;
    }
    long[] others = voters().without(self).stream().mapToLong(this::flushed).sorted().toArray();
    int majority = voters().majority();
    return ownDisk.lags(others.length < majority ? -1 : others[others.length - majority], now);
  }

  /** Returns whether enough other voters are alive to elect a leader without this one. */
  public boolean canBeReplaced(long now) {
    return voters().without(self).stream().filter(it -> !contact.isSilent(it.id(), now)).count()
        >= voters().majority();
  }

  /** Announces this leader's resignation to the other voters. It asks the voter with the longest log to stand for election first, because that voter is most likely to win. */
  public void sendEnd(ResignationCause cause, QuorumStep step) {
    List<Voter> successors =
        voters().without(self).stream()
            .sorted(Comparator.comparingLong(this::flushed).reversed())
            .toList();
    List<Integer> order = successors.stream().map(Voter::id).toList();
    for (Voter to : successors) {
      EndQuorumEpoch message =
          new EndQuorumEpoch(core.epoch(), self, to.directoryId(), order, cause);
      step.add(new QuorumEffect.SendEnd(to.id(), message));
    }
  }

  /** Returns the log end offset that another voter has acknowledged in this epoch, or −1. */
  public long flushed(Voter voter) {
    FollowerProgress progress = core.followers().get(voter.id());
    return progress != null && voter.directoryId().equals(progress.directoryId())
        ? progress.endOffset()
        : FollowerProgress.UNKNOWN;
  }

  /** Ends the leader role: fails the waiting requests, and tells the node that it no longer leads. */
  public void end(QuorumStep step) {
    step.replicate(out -> core.end(ErrorCode.NOT_LEADER_OR_FOLLOWER, out));
    changes.end(step);
    step.add(new QuorumEffect.LostLeadership(core.epoch()));
  }

  public long nextDeadline(long now) {
    return Math.min(
        Math.min(beginAt, majorityLapsesAt()),
        Math.min(ownDisk.nextDeadline(), core.nextDeadline(now)));
  }
}
