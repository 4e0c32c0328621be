package io.tidemark.replica;

import io.tidemark.archive.ArchiveSettings;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.log.LogEvent.LogTruncated;
import io.tidemark.log.LogState;
import io.tidemark.memory.MemoryBudget;
import io.tidemark.protocol.BackupRequest;
import io.tidemark.protocol.CompactRequest;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.OffsetsForLeaderEpochRequest;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ProduceRequest;
import io.tidemark.protocol.ReadStreamRequest;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.replica.PartitionLeaderCore.LeaderStart;
import io.tidemark.replica.Role.Active;
import io.tidemark.replica.Role.Idle;
import io.tidemark.replication.FollowerCore;
import io.tidemark.replication.FollowerCore.Following;
import io.tidemark.replication.LogWriter;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import io.tidemark.replication.Throttle;
import io.tidemark.retry.RequestIds;
import io.tidemark.stream.StreamWalk;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * One replica of a partition. It leads or follows according to the metadata, always with the same
 * log.
 *
 * <p>Roles: none → leader | follower | none, with each newer leader epoch. Any role ends
 * permanently when the log fails or the replica is removed. After a restart, the replica recovers
 * the state that is on disk.
 *
 * <p>Invariant: a role begins only when no write of the previous role is in progress.
 */
public class ReplicaCore {
  private static final long CHECKPOINT_INTERVAL_NANOS = 1_000 * ReplicaSettings.NANOS_PER_MS;

  private final int self;
  private final PartitionId partition;
  private final ReplicaSettings settings;
  private final Throttle throttle;

  /** Null without an object store. */
  private final ArchiveSettings archive;

  private Supplier<ReplicaInput.Disk> disk = () -> ReplicaInput.Disk.EMPTY;
  private ReplicaMemory memory = new ReplicaMemory(MemoryBudget.unlimited(), "");
  private LogWriter writer;

  /** Null until the log is recovered. */
  private Compaction compaction;

  /** See {@link ReplicaInput.LimitCompaction}; −1 before the first one. */
  private ReplicaInput.LimitCompaction compactionLimit = new ReplicaInput.LimitCompaction(-1, 0);

  private PartitionView view;
  private Role role = Idle.UNATTACHED;
  private long highWatermark;
  private final RequestIds ids = new RequestIds(1);
  private final FirstBatches firstBatches = new FirstBatches();
  private long nextCheckpoint;
  private long truncatedRecords;
  private long refusedBatches;

  /** A replica on a node without an object store. */
  public ReplicaCore(int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
    this(self, partition, settings, throttle, null);
  }

  /**
   * @param throttle shared by all replicas of the node
   */
  public ReplicaCore(
      int self,
      PartitionId partition,
      ReplicaSettings settings,
      Throttle throttle,
      ArchiveSettings archive) {
    this.archive = archive;
    this.self = self;
    this.throttle = throttle;
    this.partition = partition;
    this.settings = settings;
  }

  /**
   * @param now monotonic time in nanoseconds, not negative
   */
  public List<ReplicaEffect> on(ReplicaInput input, long now) {
    Step step = new Step(now);
    if (input instanceof ReplicaInput.Asked ask) {
      asked(ask, step);
    } else if (input instanceof ReplicaInput.LogPersisted persisted) {
      persisted(persisted.log(), step);
    } else if (input instanceof ReplicaInput.Answered answer) {
      if (role instanceof Active active) {
        active.answered(answer.requestId(), answer.response(), step);
      }
    } else if (input instanceof ReplicaInput.RecordsSent sent) {
      throttle.toFollowers().take(sent.bytes(), now);
    } else if (input instanceof ReplicaInput.CheckRetention check) {
      if (role instanceof PartitionLeaderCore leading) {
        leading.checkRetention(check, step);
      }
    } else if (input instanceof ReplicaInput.ArchiveUsed used) {
      if (role instanceof PartitionLeaderCore leading) {
        leading.archiveUsed(used, step);
      }
    } else if (input instanceof ReplicaInput.TrailerRead read) {
      if (role instanceof PartitionFollowerCore following) {
        following.follower().trailerRead(read.requestId(), read.event(), read.failure(), step);
      }
    } else if (input instanceof ReplicaInput.CheckCompaction check) {
      if (mayCompact()) {
        compaction.check(
            check, leading() == null ? Map.of() : leading().leader().followers(), step);
      }
    } else if (input instanceof ReplicaInput.Cleaned cleaned) {
      compaction.cleaned(cleaned, step);
    } else if (input instanceof ReplicaInput.BackupRead read) {
      if (role instanceof RestoringCore restoring) {
        restoring.read(read, step);
      }
    } else if (input instanceof ReplicaInput.LimitCompaction limit) {
      compactionLimit = limit;
    } else if (input instanceof ReplicaInput.IsrAnswered answer) {
      if (role instanceof PartitionLeaderCore leading) {
        leading.isrAnswered(answer.requestId(), answer.error(), answer.state(), step);
      }
    } else if (input instanceof ReplicaInput.ViewChanged changed) {
      viewChanged(changed.view(), step);
    } else if (input instanceof ReplicaInput.LogRecovered recovered) {
      recovered(recovered.log(), step);
    } else if (input instanceof ReplicaInput.LogFailed) {
      end("the leader's disk failed; it is unknown whether the record was written", step);
    } else if (input instanceof ReplicaInput.Removed) {
      end("the partition has moved; it is unknown whether the record was written", step);
    } else if (input instanceof ReplicaInput.TimePassed) {
      timePassed(step);
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
    afterwards(step);
    return step.effects();
  }

  /** Answers waiting readers of a follower when its high watermark has advanced. */
  private void afterwards(Step step) {
    if (writer != null) {
      memory.count(writer.log().producers(), step.now());
    }
    if (role instanceof Active active) {
      highWatermark = active.highWatermark();
    }
    if (role instanceof PartitionFollowerCore following) {
      following.answerReaders(step);
    }
    if (mayCompact()) {
      if (archive != null) {
        compaction.limitBy(uploadLimit());
      }
      compaction.advance(view, highWatermark, compactionLimit, step);
    }
    if (archive != null && role instanceof PartitionLeaderCore leading) {
      leading.uploadUpTo(compaction.awaitedUpload(), step);
    }
  }

  private UploadLimit uploadLimit() {
    if (role instanceof PartitionLeaderCore leading) {
      return new UploadLimit(
          leading.leader().archived(),
          archive.uploadIntervalMs(),
          leading.uploads().isUploadingBase());
    }
    return new UploadLimit(
        role instanceof PartitionFollowerCore following
            ? following.follower().archived()
            : FetchResponse.Archived.UNKNOWN,
        0,
        false);
  }

  private boolean mayCompact() {
    return compaction != null && view != null && role != Idle.ENDED;
  }

  private void recovered(LogState log, Step step) {
    writer = new LogWriter(log);
    compaction = new Compaction(writer, throttle.cleaning(), settings.retentionCheckMs());
    highWatermark = log.highWatermark();
    nextCheckpoint = step.now() + CHECKPOINT_INTERVAL_NANOS;
    if (view != null && role != Idle.ENDED) {
      takeRole(step);
    }
  }

  private void persisted(LogState log, Step step) {
    LogState before = writer.log();
    LogEvent event = writer.persisted(log, step);
    if (event instanceof LogTruncated) {
      truncatedRecords += before.endOffset() - log.endOffset();
    }
    highWatermark = Math.max(log.localStartOffset(), Math.min(highWatermark, log.endOffset()));
    compaction.persisted(event, before, step);
    if (role instanceof Active active) {
      active.persisted(event, step);
    } else if (role == Idle.AWAITING_WRITE) {
      takeRole(step);
    }
    nextCheckpoint = step.now() + CHECKPOINT_INTERVAL_NANOS;
  }

  private void end(String message, Step step) {
    endRole(message, step);
    role = Idle.ENDED;
    if (writer != null) {
      writer.close();
      compaction.releaseTurn();
      compaction.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the replica has stopped", step);
    }
  }

  /**
   * Ignores metadata with an older partition epoch. Metadata with the same leader epoch keeps the
   * role.
   */
  private void viewChanged(PartitionView newer, Step step) {
    PartitionView older = view;
    if (role == Idle.ENDED
        || (older != null && newer.state().partitionEpoch() < older.state().partitionEpoch())) {
      return;
    }
    view = newer;
    if (writer == null) {
      return;
    }
    boolean sameRole =
        older != null
            && newer.state().leaderEpoch() == older.state().leaderEpoch()
            && newer.brokerEpoch() == older.brokerEpoch();
    if (!sameRole) {
      endRole("the leadership has moved; it is unknown whether the record was written", step);
      writer.dropQueued();
      takeRole(step);
    } else if (role instanceof Active active) {
      active.viewChanged(newer, step);
    }
  }

  /**
   * Releases the replica's turns to catch up and to clean, because its actor may end without
   * further inputs.
   */
  public void close() {
    memory.close();
    if (role instanceof PartitionFollowerCore following) {
      following.releaseTurn();
    } else if (role instanceof RestoringCore restoring) {
      restoring.releaseTurn();
    }
    if (compaction != null) {
      compaction.releaseTurn();
    }
  }

  private void endRole(String message, Step step) {
    refusedBatches = refusedBatches();
    if (role instanceof Active active) {
      active.end(currentLeader(), message, step);
    }
    role = Idle.UNATTACHED;
  }

  private void takeRole(Step step) {
    if (!writer.isBusy() && isDroppedBeforeRole(writer.log())) {
      writer.write(new LogEvent.LogRestarted(writer.log().startOffset()), step);
    }
    if (writer.isBusy()) {
      role = Idle.AWAITING_WRITE;
      return;
    }
    LogState log = writer.log();
    highWatermark = Math.max(highWatermark, log.cleaning().highWatermark());
    highWatermark = Math.max(log.startOffset(), Math.min(highWatermark, log.endOffset()));
    PartitionState state = view.state();
    if (state.leader() == self) {
      InSyncReplicas isr = inSyncReplicas(view, ids);
      PartitionLeaderCore leading =
          new PartitionLeaderCore(
              isr,
              slowFollowers(isr),
              settings,
              writer,
              new LeaderStart(
                  highWatermark,
                  firstBatches,
                  memory,
                  throttle.toFollowers(),
                  archive,
                  ids,
                  step.now()));
      role = leading;
      leading.start(step);
      report("leading from offset " + log.endOffset(), step);
    } else if (state.leader() != PartitionState.NO_LEADER) {
      Following who =
          new Following(
              partition, self, view.brokerEpoch(), null, state.leader(), state.leaderEpoch());
      PartitionFollowerCore following =
          new PartitionFollowerCore(
              new FollowerCore(who, settings, writer, highWatermark, ids), writer, throttle, disk);
      role = following;
      following.start(view, step);
      report("following broker " + state.leader() + " from offset " + log.endOffset(), step);
    } else if (view.restore().source() != null) {
      RestoringCore restoring =
          new RestoringCore(view.restore().source(), writer, throttle.restores(), disk, ids);
      role = restoring;
      restoring.timePassed(step);
    } else {
      role = Idle.UNATTACHED;
    }
  }

  /** A half copy must not lead, and only the leader that began the copy could complete it. */
  boolean isDroppedBeforeRole(LogState log) {
    return log.isHalfCopied();
  }

  /** The commit rule that this replica uses as a leader. */
  InSyncReplicas inSyncReplicas(PartitionView led, RequestIds requestIds) {
    return new InSyncReplicas(self, led, settings, requestIds);
  }

  SlowFollowers slowFollowers(InSyncReplicas isr) {
    return new SlowFollowers(isr, settings);
  }

  private static void report(String message, Step step) {
    step.add(new ReplicaEffect.Report(false, message));
  }

  private void asked(ReplicaInput.Asked ask, Step step) {
    ReplicaRequest<?> request = ask.request();
    String full =
        request instanceof ProduceRequest && !ask.internal() && isLeader()
            ? disk.get().refusal()
            : null;
    if (full != null) {
      firstBatches.refused(request, log(), step.now());
      step.answer(ask.token(), request.refused(ErrorCode.DISK_FULL, currentLeader(), full));
      return;
    }
    if (request instanceof CompactRequest
        && request.partition().equals(partition)
        && mayCompact()) {
      compaction.request(ask.token(), step);
      return;
    }
    if (request instanceof ReadStreamRequest read && request.partition().equals(partition)) {
      walk(ask.token(), read.walk(), step);
      return;
    }
    // The broker may still replace the log of a replica that it sees as offline.
    if (role instanceof RestoringCore restoring
        && !view.state().offline().contains(self)
        && request.equals(
            new BackupRequest(partition, leaderEpoch(), BackupRequest.Kind.RESTORED, 0))) {
      step.answer(ask.token(), restoring.progress());
      return;
    }
    // The topic's ID counts too, because a topic that was created again is a different one.
    if (role instanceof PartitionLeaderCore leading && request.partition().equals(partition)) {
      leading.asked(ask, step);
      return;
    }
    ErrorCode error = checkAsNonLeader(request.partition(), request.leaderEpoch());
    if (error == ErrorCode.NOT_LEADER_OR_FOLLOWER
        && role instanceof PartitionFollowerCore following
        && request instanceof FetchRequest fetch
        && !fetch.isFromReplica()) {
      following.read(ask.token(), fetch, step);
      return;
    }
    if (role instanceof PartitionFollowerCore following
        && request.equals(OffsetsForLeaderEpochRequest.wakeUp(partition, leaderEpoch()))) {
      following.wakeUp(step);
    }
    firstBatches.refused(request, log(), step.now());
    String reason = "broker " + self + " is not the leader of this partition; nothing was written";
    step.answer(ask.token(), request.refused(error, currentLeader(), reason));
  }

  private void walk(long token, StreamWalk walk, Step step) {
    LogState log = role == Idle.ENDED ? null : log();
    long committed =
        log == null || log.isHalfCopied() ? 0 : Math.min(highWatermark, log.endOffset());
    if (log == null || walk.offset() >= committed) {
      step.answer(token, ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE));
    } else {
      step.add(new ReplicaEffect.WalkAndAnswer(token, walk, committed, log));
    }
  }

  /**
   * The answer of a broker that runs no replica for the request. It is that of a replica without
   * metadata. So a leader does not take it for a confirmation of its epoch.
   */
  public static <A extends ReplicaResponse> A refusedWithoutReplica(ReplicaRequest<A> request) {
    return request.refused(
        request.leaderEpoch() >= 0
            ? ErrorCode.UNKNOWN_LEADER_EPOCH
            : ErrorCode.NOT_LEADER_OR_FOLLOWER,
        "this broker runs no replica of the partition; nothing was written");
  }

  private CurrentLeader currentLeader() {
    return new CurrentLeader(leaderId(), leaderEpoch());
  }

  /**
   * Checks the epoch before the role: if the request has a newer epoch than this replica, the
   * sender must wait for it.
   */
  private ErrorCode checkAsNonLeader(PartitionId asked, int requestEpoch) {
    if (!asked.equals(partition)) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    if (requestEpoch >= 0 && requestEpoch < leaderEpoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    return requestEpoch > leaderEpoch()
        ? ErrorCode.UNKNOWN_LEADER_EPOCH
        : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  private void timePassed(Step step) {
    if (role instanceof Active active) {
      active.timePassed(step);
    }
    if (isCheckpointDue() && step.now() >= nextCheckpoint && !writer.isBusy()) {
      writer.write(new HighWatermarkCheckpointed(highWatermark), step);
    }
    if (role instanceof Active && step.now() >= memory.agesAt()) {
      writer.write(memory.age(highWatermark, step.now()), step);
    }
  }

  private boolean isCheckpointDue() {
    return role instanceof Active && highWatermark != writer.log().highWatermark();
  }

  /** When {@link ReplicaInput.TimePassed} is due, on the clock of {@code now}. */
  public long nextDeadline(long now) {
    long next =
        role instanceof Active active
            ? Math.min(active.nextDeadline(now), memory.agesAt())
            : Long.MAX_VALUE;
    next = mayCompact() ? Math.min(next, compaction.nextDeadline()) : next;
    return isCheckpointDue() && !writer.isBusy() ? Math.min(next, nextCheckpoint) : next;
  }

  /** Returns whether {@link ReplicaInput.CheckRetention} is needed at intervals. */
  public boolean checksRetention() {
    return leaderId() == self && view.topic().hasRetention();
  }

  /**
   * Call it before the first input.
   *
   * @param space returns the node's last measurement, and does no I/O
   */
  public void watchDisk(Supplier<ReplicaInput.Disk> space) {
    disk = space;
  }

  /** Call it once, before the first view. */
  public void countIn(ReplicaMemory ofNode) {
    memory = ofNode;
  }

  /** The notice for the broker when this replica has failed. */
  public ReplicaNotice failure(String reason, boolean damaged) {
    int ledEpoch = leaderId() == self ? leaderEpoch() : -1;
    return new ReplicaNotice.ReplicaFailed(partition, ledEpoch, reason, damaged);
  }

  public boolean isLeader() {
    return role instanceof PartitionLeaderCore leading && leading.leader().isStarted();
  }

  /** Null while this replica is not the leader. */
  PartitionLeaderCore leading() {
    return role instanceof PartitionLeaderCore leading ? leading : null;
  }

  /** The durable log; null until it is recovered. */
  public LogState log() {
    return writer == null ? null : writer.log();
  }

  public long highWatermark() {
    return highWatermark;
  }

  public CompactionStatus compactionStatus() {
    return compaction == null ? CompactionStatus.NONE : compaction.status();
  }

  /** Why this replica cannot use the object store; null if it can, or need not. */
  public String archiveFailure() {
    if (role instanceof PartitionFollowerCore following) {
      return following.follower().trailerFailure();
    }
    if (role instanceof PartitionLeaderCore leading && archive != null) {
      return leading.uploads().failure();
    }
    return leading() == null || view.topic().tiering() == null && !log().hasRemotePart()
        ? null
        : "the topic is tiered, but tidemark.backup.url is not set on this node";
  }

  /** The epoch by which an unclean election ranks this log. A half copy counts as an empty log. */
  public int lastEpoch() {
    return isDroppedBeforeRole(log()) ? -1 : log().lastEpoch();
  }

  /** Number of records that were truncated since the start, to follow leaders. */
  public long truncatedRecords() {
    return truncatedRecords;
  }

  /**
   * Number of fetched batches that were rejected since the start, because they were damaged or
   * misplaced.
   */
  public long refusedBatches() {
    return refusedBatches
        + (role instanceof PartitionFollowerCore following ? following.badBatches() : 0);
  }

  /** Returns whether this replica keeps committed records that its leader lacks. */
  public boolean isAheadOfLeader() {
    return role instanceof PartitionFollowerCore following && following.isAheadOfLeader();
  }

  /** −1 until the first metadata has arrived. */
  public int leaderEpoch() {
    return view == null ? -1 : view.state().leaderEpoch();
  }

  public int leaderId() {
    return view == null ? PartitionState.NO_LEADER : view.state().leader();
  }
}
