package io.tidemark.internal.standby;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorCore;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.protocol.replica.SessionRequest.ReportVersion;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.retry.RoundPacerSettings;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps the in-memory {@link ReplicatedState} of a state machine or journal partition up to date on
 * one replica, so that the replica can take over without first replaying the log.
 *
 * <p>Despite its name, it runs on the leader too. In both roles it applies committed records
 * ({@link LogApplier}) and serves queries ({@link StandbyReadQueue}). While its replica leads, it
 * also runs commands ({@link StandbyLeader}). All I/O is returned as effects to the enclosing
 * actor. The exact rules are M1 to M11 in docs/internals/protocol.md.
 */
public final class Standby implements CoordinatorCore {
  private static final int LEADER_TICK_MS = 50;
  private static final int FOLLOWER_TICK_MS = 250;

  /**
   * The tick interval after a second without requests or records, so that idle partitions cost
   * little.
   */
  private static final int IDLE_TICK_MS = 1_000;

  private static final long REPEAT_LIMIT_NANOS = 10_000_000_000L;

  /**
   * The tick interval at the start of an epoch, for quick retries while the local replica has not
   * yet learned of that epoch. The interval then grows, because the retries of hundreds of standbys
   * would keep their replicas from starting.
   */
  private static final int FAST_TICK_MS = 10;

  private static final long SECOND = 1_000_000_000;

  /**
   * @param self the broker's ID
   * @param state creates an empty state
   * @param status gets the status at each tick
   * @param sessionTimeoutNanos a session ends after this time without a request
   * @param diskFull see {@link ReplicatedStateContext#diskFull}
   */
  public record Setup(
      int self,
      PartitionId partition,
      Function<ReplicatedStateContext, ReplicatedState> state,
      Consumer<StandbyStatus> status,
      long sessionTimeoutNanos,
      Supplier<String> diskFull,
      MemoryBudget memory,
      CheckpointScheduler.Setup checkpoints) {
    /** Creates a setup without disk limits, memory limits or checkpoints. */
    public Setup(
        int self,
        PartitionId partition,
        Function<ReplicatedStateContext, ReplicatedState> state,
        Consumer<StandbyStatus> status,
        long sessionTimeoutNanos) {
      this(
          self,
          partition,
          state,
          status,
          sessionTimeoutNanos,
          () -> null,
          MemoryBudget.unlimited(),
          CheckpointScheduler.Setup.NONE);
    }
  }

  private final Setup setup;
  private final CoordinatorRequestSender sender;
  private final LongSupplier work;
  private final CheckpointScheduler checkpoints;
  private long workAtInput;

  /** Null until the metadata has the partition; so are the next three. */
  private PartitionState partition;

  private LogApplier applier;
  private StandbyReadQueue reads;
  private StandbyReadQueue watches;

  /** Null unless the metadata makes this broker the leader. */
  private StandbyLeader leader;

  /**
   * Whether applying records is suspended until the replica is in sync. After an unclean election,
   * its log may have records that the new leader lacks.
   */
  private boolean mayDiverge;

  private RoundPacerSettings pacing = RoundPacerSettings.DEFAULT;
  private long epochAt;
  private long busyUntil;
  private long nextSecond;
  private long limitAgainAt;

  /** The last limit that was sent to the replica; −1 before the first one. */
  private long compactionLimit = -1;

  /** Creates a standby that does not measure how long the state's handlers run. */
  public Standby(Setup setup, long firstRequestId) {
    this(setup, firstRequestId, () -> 0);
  }

  /**
   * @param firstRequestId higher than all earlier request IDs of this actor
   * @param work a clock in nanoseconds, which measures how long the state's handlers run
   */
  public Standby(Setup setup, long firstRequestId, LongSupplier work) {
    this.work = work;
    this.setup = setup;
    this.sender = new CoordinatorRequestSender(setup.self(), List.of(), firstRequestId);
    this.checkpoints = new CheckpointScheduler(setup.checkpoints(), sender);
    sender.measureInputsWith(() -> work.getAsLong() - workAtInput);
  }

  /** Overrides the pipelining limits in a simulation. Call this before the first input. */
  public Standby pacedBy(RoundPacerSettings limits) {
    pacing = limits;
    return this;
  }

  @Override
  public Standby at(long now, AgreedTime time) {
    workAtInput = work.getAsLong();
    sender.beginInput(now, time);
    return this;
  }

  /**
   * Applies new metadata. Older metadata is ignored, and so is metadata without the partition, in
   * which case the caller must stop this standby.
   */
  @Override
  public List<CoordinatorRuntimeEffect> imageChanged(MetadataImage image) {
    PartitionState newer = image.partition(setup.partition());
    if (newer == null || image.nextOffset() < sender.image().nextOffset()) {
      return List.of();
    }
    boolean isNewEpoch = partition == null || newer.leaderEpoch() != partition.leaderEpoch();
    boolean isUnclean = newer.uncleanEpoch() > (partition == null ? 0 : partition.uncleanEpoch());
    // A changed partition state may mean that the replica has restarted and forgotten the
    // compaction limit, so resend the limit soon.
    limitAgainAt = newer.equals(partition) ? limitAgainAt : sender.nowNanos() + SECOND;
    sender.updateImage(image);
    partition = newer;
    if (applier == null) {
      load(false);
    }
    if (isNewEpoch) {
      epochAt = sender.nowNanos();
      stopLeading();
    }
    mayDiverge = (mayDiverge || isUnclean) && !newer.isr().contains(setup.self());
    sender.failLostCalls();
    applier.imageChanged();
    return advance(true);
  }

  private void load(boolean isReload) {
    applier =
        new LogApplier(
            setup.partition(),
            sender,
            setup.state(),
            setup.diskFull(),
            setup.memory(),
            checkpoints,
            isReload);
    reads = new StandbyReadQueue(applier, sender, pacing);
    watches = new StandbyReadQueue(applier, sender, pacing);
  }

  private void stopLeading() {
    if (leader != null) {
      leader.stop();
      leader = null;
    }
  }

  @Override
  public List<CoordinatorRuntimeEffect> asked(Request<?> asked, Consumer<Response> answer) {
    SessionRequest request = (SessionRequest) asked;
    busyUntil = sender.nowNanos() + SECOND;
    String problem = problemOf(request);
    if (problem != null) {
      answer.accept(SessionResponse.failed(ErrorCode.INVALID_REQUEST, problem));
    } else if (applier != null && request instanceof RunQueries queries) {
      reads.add(queries, answer::accept);
    } else if (applier != null && request instanceof WatchQuery watch) {
      watches.add(watch, answer::accept);
    } else if (applier != null && request instanceof QueryPeer query) {
      reads.add(query, answer::accept);
    } else if (leader != null) {
      leader.asked(request, answer::accept);
    } else {
      String reason = "broker %s does not lead this partition".formatted(setup.self());
      answer.accept(SessionResponse.failed(ErrorCode.NOT_COORDINATOR, reason));
    }
    return advance(false);
  }

  /** Returns why a client's request is malformed, or null if it is valid. */
  private static String problemOf(SessionRequest request) {
    if (request instanceof RunCommands commands) {
      return commands.acknowledgedBelow() < 0
          ? "the acknowledged sequence number is negative"
          : problemOfBatch(commands.payload());
    } else if (request instanceof RunQueries queries) {
      return queries.minOffset() < 0
          ? "the position is negative"
          : problemOfBatch(queries.payload());
    } else if (request instanceof WatchQuery watch && watch.fromOffset() < 0) {
      return "the position is negative";
    }
    return null;
  }

  private static String problemOfBatch(ByteBuffer batch) {
    try {
      LengthPrefixedList.split(batch);
      return null;
    } catch (IllegalArgumentException e) {
      return e.getMessage();
    }
  }

  @Override
  public List<CoordinatorRuntimeEffect> answered(long requestId, Response response) {
    if (applier == null) {
      // After a restart of the actor, answers to the previous core can precede the metadata.
      return List.of();
    }
    long before = applier.applied();
    sender.answered(requestId, response);
    busyUntil = applier.applied() == before ? busyUntil : sender.nowNanos() + SECOND;
    return advance(false);
  }

  @Override
  public List<CoordinatorRuntimeEffect> timePassed() {
    if (applier == null) {
      return List.of();
    }
    sender.failLostCalls();
    if (leader != null) {
      leader.timePassed(partition.replicas());
    }
    applier.state.timePassed();
    reads.timePassed();
    watches.timePassed();
    long limit = applier.state.compactionLimit(applier.applied());
    // Send no limit while the state is first loading. It does not know all outboxes yet, so
    // compaction could remove records that they still need.
    boolean hasLoaded = compactionLimit >= 0 || applier.isCaughtUp();
    // The limit is also resent periodically, because a replica forgets it when it restarts.
    if (hasLoaded && (limit != compactionLimit || sender.nowNanos() >= limitAgainAt)) {
      limitAgainAt = sender.nowNanos() + REPEAT_LIMIT_NANOS;
      compactionLimit = limit;
      sender.limitCompaction(setup.partition(), limit, applier.state.noLagBytes());
    }
    if (sender.nowNanos() >= nextSecond) {
      nextSecond = sender.nowNanos() + SECOND;
      applier.sessionMemory.set(applier.runtime.sessionBytes());
      applier.sessionMemory.report(
          CapacityLimit.SESSIONS,
          (double) applier.runtime.sessions.size() / SessionCommandProcessor.MAX_SESSIONS);
      reportVersion();
    }
    applier.checkpointIfDue();
    setup.status().accept(status());
    return advance(true);
  }

  private void reportVersion() {
    int own = applier.state.version();
    if (own > applier.runtime.version && partition.leader() != setup.self()) {
      sender.ask(new ReportVersion(setup.partition(), setup.self(), own), answer -> {});
    }
  }

  private StandbyStatus status() {
    return new StandbyStatus(
        sender.image().topicsById().get(setup.partition().topicId()).name(),
        setup.partition(),
        leader != null && leader.isActive(),
        applier.isLoaded() && applier.state.isHealthy(),
        applier.state.mayRunExternalCalls(),
        applier.applied(),
        applier.runtime.sessions.size(),
        sender.agreedTime().earliestMs(),
        applier.state.status());
  }

  /**
   * Runs after each input to continue reloading, leading, reading and following, and returns the
   * effects.
   *
   * @param mayLead whether a leader may be started now. It is false for requests and responses, so
   *     that a leader that fails at once is not restarted in a busy loop
   */
  private List<CoordinatorRuntimeEffect> advance(boolean mayLead) {
    if (applier == null) {
      return sender.takeEffects();
    }
    if (applier.reloadReason() != null) {
      if (applier.applied() > 0) {
        applier.warn("loads again from the start of its log, because " + applier.reloadReason());
      }
      stopLeading();
      reads.stop();
      watches.stop();
      applier.freeMemory();
      load(true);
    }
    if (leader == null && mayLead && sender.agreedTime().isKnown() && partition.leader() == setup.self()) {
      leader =
          new StandbyLeader(
              partition.leaderEpoch(), applier, sender, setup.sessionTimeoutNanos(), pacing);
    }
    reads.advance();
    watches.advance();
    if (leader != null) {
      leader.advance();
      leader = leader.isStopped() ? null : leader;
    }
    if (!mayDiverge) {
      applier.follow();
    }
    return sender.takeEffects();
  }

  @Override
  public long nextDeadline() {
    long next =
        applier == null ? Long.MAX_VALUE : Math.min(reads.nextDeadline(), watches.nextDeadline());
    return leader == null ? next : Math.min(next, leader.nextDeadline());
  }

  @Override
  public List<CoordinatorRuntimeEffect> deadlineReached() {
    return advance(false);
  }

  @Override
  public int tickMs() {
    if (applier == null) {
      return FOLLOWER_TICK_MS;
    }
    if (checkpoints.isStopping()) {
      return FAST_TICK_MS;
    }
    boolean leads = partition.leader() == setup.self();
    long ageMs = (sender.nowNanos() - epochAt) / 1_000_000;
    if (leads ? leader == null || !leader.isActive() : sender.nowNanos() - epochAt < SECOND) {
      int most =
          leads && leader == null && sender.agreedTime().isKnown() ? LEADER_TICK_MS : FOLLOWER_TICK_MS;
      return (int) Math.max(FAST_TICK_MS, Math.min(most, leads ? ageMs / 8 : ageMs));
    }
    if (leads && (!leader.isIdle() || applier.state.isDueSoon())) {
      return LEADER_TICK_MS;
    }
    boolean isIdle = sender.nowNanos() >= busyUntil && applier.isLoaded() && !applier.state.isDueSoon();
    return isIdle ? IDLE_TICK_MS : FOLLOWER_TICK_MS;
  }

  @Override
  public List<CoordinatorRuntimeEffect> prepareStop(Runnable done) {
    if (applier == null) {
      done.run();
    } else {
      checkpoints.prepareStop(done);
      applier.checkpointIfDue();
    }
    return sender.takeEffects();
  }

  @Override
  public void stop() {
    if (applier != null) {
      applier.freeMemory();
      stopLeading();
      reads.stop();
      watches.stop();
    }
  }
}
