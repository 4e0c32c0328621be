package io.tidemark.internal.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.ArchiveSettings;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd.EpochStart;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.replica.PartitionLeaderCore.LeaderStart;
import io.tidemark.internal.replica.ReplicaRole.Active;
import io.tidemark.internal.replica.ReplicaRole.Idle;
import io.tidemark.internal.replica.compaction.CompactionStatus;
import io.tidemark.internal.replica.compaction.ReplicaCompactor;
import io.tidemark.internal.replica.compaction.UploadCompactionLimit;
import io.tidemark.internal.replica.leader.InSyncReplicas;
import io.tidemark.internal.replica.leader.SlowFollowerDetector;
import io.tidemark.internal.replica.leader.UnknownProducerPolicy;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaMemoryAccount;
import io.tidemark.internal.replica.model.ReplicaNotice;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Makes all decisions for one replica of a partition. It turns each {@link ReplicaInput}, such as a
 * request or a completed write, into a list of effects. It has no clock or I/O of its own, so the
 * same code runs in the {@code PartitionReplica} actor and in the simulator.
 *
 * <p>Whenever the cluster metadata shows a new leader epoch, or the broker has registered with the
 * controller again, the replica ends its role and takes a new one: leader ({@link
 * PartitionLeaderCore}), follower ({@link PartitionFollowerCore}), restoring a backup ({@link
 * RestoringCore}), or idle. The log and its compaction outlive these roles. Once the log has failed
 * or the replica was removed, this instance takes no further role.
 *
 * <p>Invariant: a role begins only when no write of the previous role is in progress. Otherwise it
 * would start from a log end offset that is about to change.
 */
public final class ReplicaCore {
  private static final long CHECKPOINT_INTERVAL_NANOS = SECONDS.toNanos(1);

  private final int self;
  private final PartitionId partition;
  private final ReplicaSettings settings;
  private final ReplicationThrottle throttle;

  /** Null without an object store. */
  private final ArchiveSettings archive;

  private Supplier<ReplicaInput.Disk> disk = () -> ReplicaInput.Disk.EMPTY;
  private ReplicaMemoryAccount memory = new ReplicaMemoryAccount(MemoryBudget.unlimited(), "");
  private LogWriter writer;

  /** Null until the log is recovered. */
  private ReplicaCompactor compaction;

  /** The latest {@link ReplicaInput.LimitCompaction}. Its offset is −1 until one has arrived. */
  private ReplicaInput.LimitCompaction compactionLimit = new ReplicaInput.LimitCompaction(-1, 0);

  private PartitionView view;
  private ReplicaRole role = Idle.UNATTACHED;
  private long highWatermark;
  private final RequestIdGenerator ids = new RequestIdGenerator(1);
  private final UnknownProducerPolicy unknownProducers = new UnknownProducerPolicy();
  private final ReplicaInvariants invariants = new ReplicaInvariants();
  private long nextCheckpoint;
  private long refusedBatches;

  /** A replica on a node without an object store. */
  public ReplicaCore(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    this(self, partition, settings, throttle, null);
  }

  /**
   * @param throttle shared by all replicas of the node
   */
  public ReplicaCore(
      int self,
      PartitionId partition,
      ReplicaSettings settings,
      ReplicationThrottle throttle,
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
    ReplicaStep step = new ReplicaStep(now);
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
        compaction.check(check, followers(), step);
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
    afterInput(step);
    if (writer != null) {
      invariants.checkStep(role, highWatermark, view, writer.log(), step);
    }
    return step.effects();
  }

  /**
   * Runs after every input, so that waiting consumers, compaction and uploads see the new log and
   * high watermark.
   */
  private void afterInput(ReplicaStep step) {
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

  private UploadCompactionLimit uploadLimit() {
    if (role instanceof PartitionLeaderCore leading) {
      return new UploadCompactionLimit(
          leading.leader().archived(),
          archive.uploadIntervalMs(),
          leading.uploads().isUploadingBase());
    }
    return new UploadCompactionLimit(
        role instanceof PartitionFollowerCore following
            ? following.follower().archived()
            : FetchResponse.Archived.UNKNOWN,
        0,
        false);
  }

  private boolean mayCompact() {
    return compaction != null && view != null && role != Idle.ENDED;
  }

  private void recovered(LogState log, ReplicaStep step) {
    writer = new LogWriter(log);
    compaction = new ReplicaCompactor(writer, throttle.cleaning(), settings.retentionCheckMs());
    highWatermark = log.highWatermark();
    nextCheckpoint = step.now() + CHECKPOINT_INTERVAL_NANOS;
    if (view != null && role != Idle.ENDED) {
      takeRole(step);
    }
  }

  private void persisted(LogState log, ReplicaStep step) {
    LogState before = writer.log();
    LogEvent event = writer.persisted(log, step);
    highWatermark = Math.max(log.localStartOffset(), Math.min(highWatermark, log.endOffset()));
    compaction.persisted(event, before, step);
    if (role instanceof Active active) {
      active.persisted(event, step);
    } else if (role == Idle.AWAITING_WRITE) {
      takeRole(step);
    }
    nextCheckpoint = step.now() + CHECKPOINT_INTERVAL_NANOS;
  }

  private void end(String message, ReplicaStep step) {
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
  private void viewChanged(PartitionView newer, ReplicaStep step) {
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
    // A restore usually ends with a new leader epoch. After a forced quorum recovery, it ends
    // without
    // one, and the replica must become idle to take part in the election.
    boolean restoreHasEnded = role instanceof RestoringCore && newer.restore().source() == null;
    if (!sameRole || restoreHasEnded) {
      endRole("the leadership has moved; it is unknown whether the record was written", step);
      writer.dropQueued();
      takeRole(step);
    } else if (role instanceof Active active) {
      active.viewChanged(newer, step);
    }
  }

  /**
   * Releases the replica's memory and its permits to catch up, restore and compact. The actor may
   * stop without a final input, and other replicas would then keep waiting for those permits.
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

  private void endRole(String message, ReplicaStep step) {
    refusedBatches = refusedBatches();
    if (role instanceof Active active) {
      active.end(currentLeader(), message, step);
    }
    role = Idle.UNATTACHED;
  }

  private void takeRole(ReplicaStep step) {
    // Discard an unfinished copy of a compacted log. It may lack keys, so it must not lead, and
    // only the leader that it was copied from could complete it.
    if (!writer.isBusy() && writer.log().isHalfCopied()) {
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
      InSyncReplicas isr = new InSyncReplicas(self, view, settings, ids);
      PartitionLeaderCore leading =
          new PartitionLeaderCore(
              isr,
              new SlowFollowerDetector(isr, settings),
              settings,
              writer,
              new LeaderStart(
                  highWatermark,
                  unknownProducers,
                  memory,
                  throttle.toFollowers(),
                  archive,
                  ids,
                  step.now()));
      role = leading;
      leading.start(step);
      report("leading from offset " + log.endOffset(), step);
    } else if (state.leader() != PartitionState.NO_LEADER) {
      FollowerIdentity identity =
          new FollowerIdentity(
              partition, self, view.brokerEpoch(), null, state.leader(), state.leaderEpoch());
      PartitionFollowerCore following =
          new PartitionFollowerCore(
              new FollowerCore(identity, settings, writer, highWatermark, ids),
              writer,
              throttle,
              disk);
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

  

  private static void report(String message, ReplicaStep step) {
    step.add(ReplicaEffect.Report.info(message));
  }

  private void asked(ReplicaInput.Asked ask, ReplicaStep step) {
    ReplicaRequest<?> request = ask.request();
    String diskFullReason =
        request instanceof ProduceRequest && !ask.internal() && isLeader()
            ? disk.get().refusal()
            : null;
    if (diskFullReason != null) {
      unknownProducers.refused(request, log(), step.now());
      step.answer(
          ask.token(), request.refused(ErrorCode.DISK_FULL, currentLeader(), diskFullReason));
      return;
    }
    if (request instanceof ConfirmEpochRequest confirm) {
      step.answer(ask.token(), confirmEpoch(confirm));
      return;
    }
    if (request instanceof WakeFollowerRequest wakeUp) {
      wakeFollower(ask.token(), wakeUp, step);
      return;
    }
    if (request instanceof CompactRequest
        && request.partition().equals(partition)
        && mayCompact()) {
      compaction.request(ask.token(), step);
      return;
    }
    if (request instanceof ReadStreamRequest read && request.partition().equals(partition)) {
      readStream(ask.token(), read, step);
      return;
    }
    // Do not report restore progress while the replica is marked offline, because the broker may
    // still replace its log.
    if (role instanceof RestoringCore restoring
        && !view.state().offline().contains(self)
        && request.equals(new BackupRequest.DescribeRestore(partition, leaderEpoch()))) {
      step.answer(ask.token(), restoring.progress());
      return;
    }
    // The comparison includes the topic ID, so a request for a deleted topic cannot reach a new
    // topic of the same name.
    if (role instanceof PartitionLeaderCore leading && request.partition().equals(partition)) {
      leading.asked(ask, step);
      return;
    }
    // The epoch is checked before the role, because a sender with a newer epoch must wait until
    // this replica has learned of that epoch.
    ErrorCode error = checkPartitionAndEpoch(request);
    if (error == ErrorCode.NONE) {
      if (role instanceof PartitionFollowerCore following
          && request instanceof FetchRequest fetch
          && fetch.fetcher() instanceof Fetcher.Consumer consumer) {
        following.read(ask, fetch, consumer, step);
        return;
      }
      error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    unknownProducers.refused(request, log(), step.now());
    String reason = "broker " + self + " is not the leader of this partition; nothing was written";
    step.answer(ask.token(), request.refused(error, currentLeader(), reason));
  }

  /**
   * Confirms a leader's epoch if it is the newest that this replica knows. The replica need not be
   * following yet, because it cannot have led in an epoch that it does not know.
   */
  private ConfirmEpochResponse confirmEpoch(ConfirmEpochRequest request) {
    ErrorCode error = checkPartitionAndEpoch(request);
    return error == ErrorCode.NONE
        ? new ConfirmEpochResponse(ErrorCode.NONE, self, leaderEpoch())
        : ConfirmEpochResponse.failed(error);
  }

  private void wakeFollower(long token, WakeFollowerRequest request, ReplicaStep step) {
    ErrorCode error = checkPartitionAndEpoch(request);
    if (error == ErrorCode.NONE && role instanceof PartitionFollowerCore following) {
      following.wakeUp(step);
    }
    step.answer(token, new WakeFollowerResponse(error));
  }

  /** Returns whether it is this replica's turn to read its backup. Only then may it read ahead. */
  public boolean hasRestoreTurn() {
    return role instanceof RestoringCore restoring && restoring.hasTurn();
  }

  private void readStream(long token, ReadStreamRequest request, ReplicaStep step) {
    LogState log = role == Idle.ENDED ? null : log();
    long committed =
        log == null || log.isHalfCopied() ? 0 : Math.min(highWatermark, log.endOffset());
    if (log == null || request.walk().offset() >= committed) {
      step.answer(token, ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE));
    } else {
      step.add(new ReplicaEffect.WalkAndAnswer(token, request.walk(), request.maxWaitMs(), log));
    }
  }

  /**
   * Returns the response of a broker that runs no replica of the partition. If the request names an
   * epoch, the error is UNKNOWN_LEADER_EPOCH, because the broker may not yet have learned that it
   * has a replica in that epoch.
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
   * Returns NONE if the request is for this partition, and names the current leader epoch or none.
   */
  private ErrorCode checkPartitionAndEpoch(ReplicaRequest<?> request) {
    int requestEpoch = request.leaderEpoch();
    if (!request.partition().equals(partition)) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    if (requestEpoch >= 0 && requestEpoch < leaderEpoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    return requestEpoch > leaderEpoch() ? ErrorCode.UNKNOWN_LEADER_EPOCH : ErrorCode.NONE;
  }

  private void timePassed(ReplicaStep step) {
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
   * Sets the source of disk space readings. Call this before the first input.
   *
   * @param space returns the node's last measurement, and does no I/O
   */
  public void watchDisk(Supplier<ReplicaInput.Disk> space) {
    disk = space;
  }

  /**
   * Sets the account that is charged for this replica's heap usage. Call this once, before the
   * first metadata arrives.
   */
  public void countIn(ReplicaMemoryAccount ofNode) {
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
  public PartitionLeaderCore leading() {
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

  /** Why this replica cannot use the object store; null if the store works or is not needed. */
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

  /**
   * Returns the log end by which the controller ranks this replica in an election. It is empty
   * while the replica has a role or is finishing a write of its last role, because the log could
   * then change after the controller has compared it.
   */
  public Optional<ReplicaLogEnd> logEnd() {
    if (role != Idle.UNATTACHED || view == null || writer == null) {
      return Optional.empty();
    }
    LogState log = writer.log();
    List<EpochStart> epochs =
        log.epochs().entries().stream()
            .map(entry -> new EpochStart(entry.epoch(), entry.startOffset()))
            .toList();
    return Optional.of(
        new ReplicaLogEnd(
            partition,
            self,
            view.brokerEpoch(),
            view.state().partitionEpoch(),
            log.startOffset(),
            log.endOffset(),
            epochs));
  }

  /** The progress of the followers by broker ID; empty unless this replica is the leader. */
  public Map<Integer, FollowerProgress> followers() {
    return leading() == null ? Map.of() : leading().leader().followers();
  }

  /** When the longest lag of a follower began; {@link Long#MAX_VALUE} if no follower lags. */
  public long followersLagSince() {
    long since = Long.MAX_VALUE;
    if (role instanceof PartitionLeaderCore leading) {
      for (int replica : view.state().replicas()) {
        FollowerProgress progress = leading.leader().followers().get(replica);
        if (progress != null) {
          since = Math.min(since, progress.lagsSince(log().endOffset()));
        }
      }
    }
    return since;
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
