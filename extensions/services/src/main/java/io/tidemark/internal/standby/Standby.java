package io.tidemark.internal.standby;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
import org.jspecify.annotations.Nullable;

/**
 * Keeps the in-memory {@link ReplicatedState} of a state machine or journal partition up to date on
 * one replica, so that the replica can take over without first replaying the log.
 *
 * <p>Replication copies a partition's records without interpreting them. A standby runs beside each
 * replica, including the leader, and turns those records into state, such as the balances of
 * wallets or the sequence numbers of entities. To the replica, it is just a local client:
 *
 * <ul>
 *   <li>On a follower, it acts as a consumer. It fetches the records below the high watermark from
 *       the local log, and applies them to the state ({@link LogApplier}).
 *   <li>On the leader, it acts as a producer. It runs clients' commands, appends the resulting
 *       records, and applies them and responds once they are committed ({@link StandbyLeader}).
 *   <li>In both roles, it serves queries from the state ({@link StandbyReadQueue}).
 * </ul>
 *
 * <p>This class decides which of these parts run, and performs no I/O. The enclosing actor passes
 * in one input at a time: new metadata, a request, a response, a periodic tick or a deadline.
 * Handling an input ends with {@link #advance}, which does the work that has become possible and
 * returns the effects, such as requests to send, for the actor to execute.
 *
 * <p>Invariant: only committed records are applied, so truncating a divergent log after a failover
 * never undoes any of the state. An unclean election can lose even committed records, so the state
 * is then rebuilt. The exact rules are M1 to M11 in docs/internals/modules.md.
 */
public final class Standby implements CoordinatorCore {
  private static final int MIN_TICK_MS = 10;
  private static final int BUSY_LEADER_TICK_MS = 50;
  private static final int DEFAULT_TICK_MS = 250;
  private static final int IDLE_TICK_MS = 1_000;

  /** A standby counts as idle after this time without a request or a new record. */
  private static final long IDLE_AFTER_NANOS = SECONDS.toNanos(1);

  /** How long the local replica is given to act on a change of the partition's metadata. */
  private static final long REPLICA_TRANSITION_NANOS = SECONDS.toNanos(1);

  private static final long COMPACTION_LIMIT_RESEND_NANOS = SECONDS.toNanos(10);
  private static final long REPORT_INTERVAL_NANOS = SECONDS.toNanos(1);

  /**
   * Says which state a standby maintains, and which of the node's resources it uses.
   *
   * @param brokerId the ID of the broker on which the standby runs
   * @param stateFactory creates an empty state, at the start and whenever the state must be rebuilt
   * @param statusListener receives the standby's status at each tick
   * @param sessionTimeoutNanos how long a silent client keeps its session, which holds the replies
   *     for its retries
   * @param diskFullReason returns why the node's disk counts as full, or null if it has space
   * @param checkpoints where and how often the state is saved, so that a restart need not replay
   *     the whole log
   */
  public record Setup(
      int brokerId,
      PartitionId partition,
      Function<ReplicatedStateContext, ReplicatedState> stateFactory,
      Consumer<StandbyStatus> statusListener,
      long sessionTimeoutNanos,
      Supplier<@Nullable String> diskFullReason,
      MemoryBudget memory,
      CheckpointScheduler.Setup checkpoints) {}

  /**
   * One instance of the state, with the queries that wait for it. A rebuild replaces them together.
   *
   * @param applier owns the state, and applies the log to it
   * @param reads the queries that wait until enough of the log is applied
   * @param watches the queries that wait for a change. They have their own queue, so that they
   *     cannot crowd out ordinary reads
   */
  private record StateInstance(
      LogApplier applier, StandbyReadQueue reads, StandbyReadQueue watches) {}

  private final Setup setup;

  /** Holds the current time and metadata, tracks outgoing requests, and collects the effects. */
  private final CoordinatorRequestSender sender;

  private final CheckpointScheduler checkpoints;
  private final LongSupplier handlerClock;
  private final BusyTimeMeter busyTime = new BusyTimeMeter();
  private RoundPacerSettings pacing = RoundPacerSettings.DEFAULT;

  /** The current instance of the state, or null until metadata with the partition has arrived. */
  private @Nullable StateInstance current;

  /** The part that runs commands, or null unless this replica is taking over or leading. */
  private @Nullable StandbyLeader leader;

  /**
   * Whether the local log may have records that an unclean election has lost. They can lie below
   * the local high watermark, so nothing is fetched until the replica has rejoined the ISR.
   */
  private boolean logMayHaveDiverged;

  /** The last compaction limit that was sent to the local replica, or −1 before the first one. */
  private long sentCompactionLimit = -1;

  private long resendCompactionLimitAtNanos;
  private long nextReportNanos;
  private long leaderEpochStartNanos;
  private long busyUntilNanos;

  /** The reading of {@link #handlerClock} when the current input began. */
  private long inputStartNanos;

  /** Creates a standby that does not measure how long the state's handlers run. */
  public Standby(Setup setup, long firstRequestId) {
    this(setup, firstRequestId, () -> 0);
  }

  /**
   * Creates a standby, which starts to load its state when it receives the partition's metadata.
   *
   * @param firstRequestId an ID above all that the enclosing actor has used before, so that a late
   *     response to an earlier standby cannot match a new request
   * @param handlerClock a clock in nanoseconds that measures how long the state's handlers run, so
   *     that slow handlers can be made to yield to other messages
   */
  public Standby(Setup setup, long firstRequestId, LongSupplier handlerClock) {
    this.setup = setup;
    this.handlerClock = handlerClock;
    this.sender = new CoordinatorRequestSender(setup.brokerId(), List.of(), firstRequestId);
    this.checkpoints = new CheckpointScheduler(setup.checkpoints(), sender);
    sender.measureInputsWith(() -> handlerClock.getAsLong() - inputStartNanos);
  }

  /**
   * Overrides, for a simulation, the limits on how many appends and how many requests for the
   * leader's latest offset may be in flight. Call this before the first input.
   */
  public Standby withPacing(RoundPacerSettings limits) {
    pacing = limits;
    return this;
  }

  // Inputs

  /** Sets the monotonic time and the cluster's wall-clock time for the next input. */
  @Override
  public Standby atTime(long nowNanos, AgreedTime agreedTime) {
    inputStartNanos = handlerClock.getAsLong();
    sender.beginInput(nowNanos, agreedTime);
    return this;
  }

  /**
   * Applies new cluster metadata, from which the standby learns the partition's leader, leader
   * epoch and ISR. Outdated metadata is ignored. So is metadata without the partition, in which
   * case the caller must stop this standby.
   */
  @Override
  public List<CoordinatorRuntimeEffect> handleMetadataChange(MetadataImage image) {
    PartitionState previous = sender.image().partition(setup.partition());
    PartitionState latest = image.partition(setup.partition());
    if (latest == null || image.nextOffset() < sender.image().nextOffset()) {
      return List.of();
    }
    sender.updateImage(image);
    if (current == null) {
      current = createState(/* isRebuild= */ false);
    }

    if (previous == null || latest.leaderEpoch() != previous.leaderEpoch()) {
      // Even if this broker leads the new epoch too, it must take over again, because another
      // leader may have appended records in between.
      leaderEpochStartNanos = sender.nowNanos();
      stopLeading();
    }

    int previousUncleanEpoch = previous == null ? 0 : previous.uncleanEpoch();
    if (latest.isr().contains(setup.brokerId())) {
      logMayHaveDiverged = false;
    } else if (latest.uncleanEpoch() > previousUncleanEpoch) {
      logMayHaveDiverged = true;
    }

    if (!latest.equals(previous)) {
      // The local replica may have restarted, and forgotten how far it may compact its log.
      resendCompactionLimitAtNanos = sender.nowNanos() + REPLICA_TRANSITION_NANOS;
    }

    // Fail the requests to a former leader now, instead of waiting for their timeout.
    sender.retryOrExpireRequests();
    current.applier().handleMetadataChange();
    return advance(/* mayStartLeading= */ true);
  }

  /**
   * Handles a request from a client or another standby. Every replica serves queries, whereas
   * commands and all other requests need the leader.
   */
  @Override
  public List<CoordinatorRuntimeEffect> handleRequest(
      Request<?> received, Consumer<Response> respond) {
    SessionRequest request = (SessionRequest) received;
    markBusy();
    String validationError = validateRequest(request);
    if (validationError != null) {
      respond.accept(SessionResponse.failed(ErrorCode.INVALID_REQUEST, validationError));
    } else if (current != null && request instanceof RunQueries queries) {
      current.reads().enqueue(queries, respond::accept);
    } else if (current != null && request instanceof QueryPeer query) {
      current.reads().enqueue(query, respond::accept);
    } else if (current != null && request instanceof WatchQuery watch) {
      current.watches().enqueue(watch, respond::accept);
    } else if (leader != null) {
      leader.handleRequest(request, respond::accept);
    } else {
      // Like NOT_LEADER_OR_FOLLOWER for a producer, this error makes the client retry.
      String reason = "broker %s does not lead this partition".formatted(setup.brokerId());
      respond.accept(SessionResponse.failed(ErrorCode.NOT_COORDINATOR, reason));
    }
    return advance(/* mayStartLeading= */ false);
  }

  /**
   * Passes a response to the part of this standby that sent the request. This is where records are
   * applied: on a follower when a fetch returns, and on the leader when an append is committed.
   */
  @Override
  public List<CoordinatorRuntimeEffect> handleResponse(long requestId, Response response) {
    if (current == null) {
      // After a restart of the actor, responses to the previous standby can precede the metadata.
      return List.of();
    }
    LogApplier applier = current.applier();
    long previousOffset = applier.appliedOffset();
    sender.handleResponse(requestId, response);
    if (applier.appliedOffset() != previousOffset) {
      markBusy();
    }
    return advance(/* mayStartLeading= */ false);
  }

  /** Handles a periodic tick, which drives retries, timeouts, checkpoints and status reports. */
  @Override
  public List<CoordinatorRuntimeEffect> handleTimePassed() {
    if (current == null) {
      return List.of();
    }
    LogApplier applier = current.applier();
    sender.retryOrExpireRequests();
    if (leader != null) {
      leader.handleTimePassed(partitionState().replicas());
    }
    applier.state.handleTimePassed();
    current.reads().handleTimePassed();
    current.watches().handleTimePassed();

    maybeSendCompactionLimit(applier);
    if (sender.nowNanos() >= nextReportNanos) {
      nextReportNanos = sender.nowNanos() + REPORT_INTERVAL_NANOS;
      reportSessionUsage(applier);
      maybeReportCodeVersion(applier);
    }
    applier.checkpointIfDue();
    publishStatus(applier);
    return advance(/* mayStartLeading= */ true);
  }

  /** Continues the appends and queries that were delayed until {@link #nextDeadline}. */
  @Override
  public List<CoordinatorRuntimeEffect> handleDeadline() {
    return advance(/* mayStartLeading= */ false);
  }

  // Leading and following

  /**
   * Does the work that an input has made possible, and returns all effects of that input. It takes
   * over if this broker was elected, runs the queries that are ready, and then appends new records
   * as the leader or fetches them as a follower.
   *
   * @param mayStartLeading whether a takeover may begin. Only new metadata and ticks allow it, so
   *     that a takeover that fails at once is not repeated in a busy loop
   */
  private List<CoordinatorRuntimeEffect> advance(boolean mayStartLeading) {
    if (current == null) {
      return sender.drainEffects();
    }
    String rebuildReason = current.applier().rebuildReason();
    if (rebuildReason != null) {
      current = rebuildState(current, rebuildReason);
    }
    if (mayStartLeading) {
      maybeStartLeading(current.applier());
    }

    current.reads().advance();
    current.watches().advance();
    if (leader != null) {
      leader.advance();
      if (leader.isStopped()) {
        // Another broker has taken over, an append has failed, or a command has thrown. If the
        // metadata still names this broker, the next tick begins a new takeover.
        leader = null;
      }
    }
    if (!logMayHaveDiverged) {
      // A new leader fetches too, until it has applied all records of the earlier leaders.
      current.applier().maybeFetch();
    }
    busyTime.record(sender.nowNanos(), sender.nanosSinceInput());
    return sender.drainEffects();
  }

  /**
   * Begins a takeover if the controller has elected this broker and it is not leading yet. The new
   * leader appends an empty record, and runs commands once it has applied the log up to that
   * record, because its state then includes everything that earlier leaders have committed.
   */
  private void maybeStartLeading(LogApplier applier) {
    // The leader timestamps its records, so it waits until the nodes have agreed on the time.
    if (leader == null && isElectedLeader() && sender.agreedTime().isKnown()) {
      int leaderEpoch = partitionState().leaderEpoch();
      leader = new StandbyLeader(leaderEpoch, applier, sender, setup.sessionTimeoutNanos(), pacing);
    }
  }

  /**
   * Stops running commands, discards their uncommitted changes and fails the pending requests,
   * which clients then retry at the next leader. The committed state remains.
   */
  private void stopLeading() {
    if (leader != null) {
      leader.stop();
      leader = null;
    }
  }

  /**
   * Returns whether the metadata names this broker as the leader, even if it has yet to take over.
   */
  private boolean isElectedLeader() {
    return partitionState().leader() == setup.brokerId();
  }

  /** Returns the partition's leader, replicas and ISR. The first metadata must have arrived. */
  private PartitionState partitionState() {
    return sender.image().requirePartition(setup.partition());
  }

  // Creating and rebuilding the state

  /**
   * Creates an empty state, which later inputs fill from the last checkpoint and the log.
   *
   * @param isRebuild whether the state replaces an invalid one. The checkpoint may then be invalid
   *     too, so the whole log is replayed
   */
  private StateInstance createState(boolean isRebuild) {
    LogApplier applier =
        new LogApplier(
            setup.partition(),
            sender,
            setup.stateFactory(),
            setup.diskFullReason(),
            setup.memory(),
            checkpoints,
            isRebuild);
    StandbyReadQueue reads = new StandbyReadQueue(applier, sender, pacing);
    StandbyReadQueue watches = new StandbyReadQueue(applier, sender, pacing);
    return new StateInstance(applier, reads, watches);
  }

  /**
   * Discards a state that may no longer match the log, as after an unclean election, and fails the
   * requests that wait for it. Returns an empty state that replays the log from its start.
   */
  private StateInstance rebuildState(StateInstance invalid, String reason) {
    if (invalid.applier().appliedOffset() > 0) {
      invalid.applier().warn("loads again from the start of its log, because " + reason);
    }
    stopLeading();
    invalid.reads().stop();
    invalid.watches().stop();
    invalid.applier().releaseMemory();
    return createState(/* isRebuild= */ true);
  }

  // Validating requests

  /** Returns why a client's request is malformed, or null if it is valid. */
  private static @Nullable String validateRequest(SessionRequest request) {
    if (request instanceof RunCommands commands) {
      if (commands.acknowledgedBelow() < 0) {
        return "the acknowledged sequence number is negative";
      }
      return validatePayload(commands.payload());
    } else if (request instanceof RunQueries queries) {
      if (queries.minOffset() < 0) {
        return "the position is negative";
      }
      return validatePayload(queries.payload());
    } else if (request instanceof WatchQuery watch && watch.fromOffset() < 0) {
      return "the position is negative";
    }
    return null;
  }

  /** Returns why a payload cannot be split into its commands or queries, or null if it can. */
  private static @Nullable String validatePayload(ByteBuffer payload) {
    try {
      LengthPrefixedList.split(payload);
      return null;
    } catch (IllegalArgumentException e) {
      return e.getMessage();
    }
  }

  // Periodic reports

  /**
   * Sends the local replica its compaction limit, the offset from which log compaction must keep
   * every record. The limit protects the records that the state has yet to apply.
   */
  private void maybeSendCompactionLimit(LogApplier applier) {
    long limit = applier.appliedOffset();
    // Send no limit while the state is first loading. The replica compacts nothing until it has
    // one.
    boolean hasLoaded = sentCompactionLimit >= 0 || applier.isCaughtUp();
    // An unchanged limit is resent periodically, because a replica forgets it when it restarts.
    boolean needsSending =
        limit != sentCompactionLimit || sender.nowNanos() >= resendCompactionLimitAtNanos;
    if (hasLoaded && needsSending) {
      resendCompactionLimitAtNanos = sender.nowNanos() + COMPACTION_LIMIT_RESEND_NANOS;
      sentCompactionLimit = limit;
      sender.limitCompaction(setup.partition(), limit, applier.state.lagExemptBytes());
    }
  }

  /** Reports the heap usage and the number of client sessions to the node's memory budget. */
  private static void reportSessionUsage(LogApplier applier) {
    applier.sessionMemory.set(applier.runtimeRecords.sessionBytes());
    double usedRatio =
        (double) applier.runtimeRecords.sessions.size() / SessionCommandProcessor.MAX_SESSIONS;
    applier.sessionMemory.report(CapacityLimit.SESSIONS, usedRatio);
  }

  /**
   * Tells the leader if this follower runs a newer version of the application's code than the
   * version stored in the log. In a rolling upgrade, the leader raises that version once all
   * replicas have it (M17).
   */
  private void maybeReportCodeVersion(LogApplier applier) {
    int localVersion = applier.state.codeVersion();
    if (localVersion > applier.runtimeRecords.committedVersion() && !isElectedLeader()) {
      // The response does not matter, because the report is repeated until the log has the version.
      sender.sendWithRetries(
          new ReportVersion(setup.partition(), setup.brokerId(), localVersion), response -> {});
    }
  }

  /**
   * Passes this standby's status to the node, for monitoring and so that the controller can prefer
   * replicas whose state is ready when it elects a leader (M4).
   */
  private void publishStatus(LogApplier applier) {
    boolean isRunningCommands = leader != null && leader.isActive();
    boolean isReadyToLead = applier.isLoaded() && applier.state.isHealthy();
    StandbyStatus snapshot =
        new StandbyStatus(
            applier.topicName(),
            setup.partition(),
            isRunningCommands,
            isReadyToLead,
            applier.state.releaseCheckStatus(),
            applier.appliedOffset(),
            applier.runtimeRecords.sessions.size(),
            busyTime.busyPercent(),
            sender.agreedTime().earliestMs(),
            applier.state.status());
    setup.statusListener().accept(snapshot);
  }

  // Scheduling the next deadline and tick

  /** Returns when a delayed append or query can continue, or {@code NEVER} if none is delayed. */
  @Override
  public long nextDeadline() {
    if (current == null) {
      return NEVER;
    }
    long queryDeadline = Math.min(current.reads().nextDeadline(), current.watches().nextDeadline());
    return leader == null ? queryDeadline : Math.min(queryDeadline, leader.nextDeadline());
  }

  /**
   * Returns the delay until the next tick. Ticks drive retries, so they are frequent during a
   * failover or a shutdown. They are rare on an idle partition, which then costs little CPU time.
   */
  @Override
  public int tickMs() {
    if (current == null) {
      return DEFAULT_TICK_MS;
    }
    if (checkpoints.isStopping()) {
      return MIN_TICK_MS;
    }
    LogApplier applier = current.applier();
    long epochAgeNanos = sender.nowNanos() - leaderEpochStartNanos;
    if (isElectedLeader()) {
      if (leader == null || !leader.isActive()) {
        // Clients wait for the takeover, so a leader backs off more slowly than a follower.
        boolean nextTickTakesOver = leader == null && sender.agreedTime().isKnown();
        int maxTickMs = nextTickTakesOver ? BUSY_LEADER_TICK_MS : DEFAULT_TICK_MS;
        return failoverTickMs(epochAgeNanos / 8, maxTickMs);
      }
      if (!leader.isIdle() || applier.state.hasWorkDueSoon()) {
        return BUSY_LEADER_TICK_MS;
      }
    } else if (epochAgeNanos < REPLICA_TRANSITION_NANOS) {
      return failoverTickMs(epochAgeNanos, DEFAULT_TICK_MS);
    }
    return isIdle(applier) ? IDLE_TICK_MS : DEFAULT_TICK_MS;
  }

  /**
   * Converts a backoff into a bounded tick interval for the start of a leader epoch. The local
   * replica may reject requests until it has learned of the epoch too, so the first retries are
   * quick. They then slow down, or hundreds of standbys would keep their replicas from starting.
   */
  private static int failoverTickMs(long backoffNanos, int maxTickMs) {
    return (int) Math.max(MIN_TICK_MS, Math.min(maxTickMs, NANOSECONDS.toMillis(backoffNanos)));
  }

  /**
   * Returns whether the state is up to date, has had no recent traffic, and has no work due soon.
   */
  private boolean isIdle(LogApplier applier) {
    return sender.nowNanos() >= busyUntilNanos
        && applier.isLoaded()
        && !applier.state.hasWorkDueSoon();
  }

  private void markBusy() {
    busyUntilNanos = sender.nowNanos() + IDLE_AFTER_NANOS;
  }

  // Shutting down

  /**
   * Saves the state in a checkpoint before a graceful shutdown, so that the next start has little
   * of the log to replay. The standby keeps serving requests meanwhile.
   *
   * @param onDone runs when the write has ended, or when no checkpoint will be written
   */
  @Override
  public List<CoordinatorRuntimeEffect> prepareStop(Runnable onDone) {
    if (current == null) {
      onDone.run();
    } else {
      checkpoints.prepareStop(onDone);
      current.applier().checkpointIfDue();
    }
    return sender.drainEffects();
  }

  /** Releases the state's memory, and fails all pending commands and queries. */
  @Override
  public void stop() {
    if (current != null) {
      current.applier().releaseMemory();
      stopLeading();
      current.reads().stop();
      current.watches().stop();
    }
  }
}
