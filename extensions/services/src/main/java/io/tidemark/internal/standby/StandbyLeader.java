package io.tidemark.internal.standby;

import static io.tidemark.internal.invariant.Invariant.STANDBY_LEADS_WITH_COMPLETE_STATE;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorEffect;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.CoordinatorShard;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.ReportVersion;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.VersionNoted;
import io.tidemark.internal.retry.RoundPacerSettings;
import io.tidemark.internal.standby.RecordGroupBuilder.Group;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients' commands against the in-memory state of a state machine or journal partition while
 * the local replica leads that partition, for at most one leader epoch.
 *
 * <p>It first appends an empty record, the marker. When the marker is committed and applied, the
 * state includes everything that earlier leaders committed, and commands can run. The log need not
 * be replayed, because the replica has been applying it as a follower (rule M1 in
 * docs/internals/modules.md). This class reuses {@link Coordinator}, the generic part of the
 * consumer group and transaction coordinators, to batch the commands' records and to delay the
 * replies until those records are committed.
 */
final class StandbyLeader {
  private static final int MAX_PENDING_REPLIES = 10_000;

  /**
   * How long a replica's report of its code version counts. It expires because the replica may
   * restart with older code.
   */
  private static final long VERSION_REPORT_TTL_NANOS = SECONDS.toNanos(3);

  private record ReportedVersion(int version, long receivedAtNanos) {}

  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final long sessionTimeoutNanos;
  private final StandbyAppendPipeline appends;
  private final Coordinator<SessionRequest, SessionResponse, Group> coordinator;
  private final Map<Long, Consumer<SessionResponse>> responseHandlers = new HashMap<>();
  private final Map<Integer, ReportedVersion> reportedVersions = new HashMap<>();

  /**
   * Collects the records to append. It is null only until the coordinator's constructor has run.
   */
  private @Nullable RecordGroupBuilder log;

  /** Runs the clients' commands. It is null until all records up to the marker are applied. */
  private @Nullable SessionCommandProcessor sessions;

  /** The offset of this leader's marker, or −1 until the marker is committed. */
  private long markerOffset = -1;

  private long nextToken;
  private int writtenVersion;
  private boolean stopped;

  /** Begins the takeover by appending the marker. */
  StandbyLeader(
      int leaderEpoch,
      LogApplier applier,
      CoordinatorRequestSender sender,
      long sessionTimeoutNanos,
      RoundPacerSettings pacing) {
    this.applier = applier;
    this.sender = sender;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.appends =
        new StandbyAppendPipeline(leaderEpoch, applier, sender, pacing, this::handleAppendResult);
    CoordinatorSettings settings =
        new CoordinatorSettings(
            MAX_PENDING_REPLIES,
            appends.fullAppendBytes(),
            /* rewriteBytes= */ Long.MAX_VALUE,
            StandbyAppendPipeline.RETRY_BACKOFF_MS);
    this.coordinator =
        new Coordinator<>(
            leaderEpoch,
            settings,
            records -> {
              log = new RecordGroupBuilder(leaderEpoch, records, applier.runtimeRecords, sender);
              return new StateShard();
            });
    executeEffects(coordinator.start());
  }

  private RecordGroupBuilder log() {
    if (log == null) {
      throw new IllegalStateException("the coordinator provides its log when it is constructed");
    }
    return log;
  }

  private SessionCommandProcessor sessions() {
    if (sessions == null) {
      throw new IllegalStateException("commands run only after the leader has applied its marker");
    }
    return sessions;
  }

  /**
   * Returns whether this leader runs commands, that is, has applied its marker and has not stopped.
   */
  boolean isActive() {
    return sessions != null && !stopped;
  }

  /** Returns whether this leader is active and has no pending responses or uncommitted records. */
  boolean isIdle() {
    return isActive()
        && responseHandlers.isEmpty()
        && log().nextOffset() == applier.appliedOffset();
  }

  boolean isStopped() {
    return stopped;
  }

  /**
   * Handles a request that needs the leader, such as a client's commands, and responds once the
   * resulting records are committed. A follower's report of its code version gets a response at
   * once.
   */
  void handleRequest(SessionRequest request, Consumer<SessionResponse> respond) {
    if (request instanceof ReportVersion report) {
      reportedVersions.put(
          report.brokerId(), new ReportedVersion(report.version(), sender.nowNanos()));
      respond.accept(new VersionNoted());
      return;
    }
    long token = nextToken++;
    responseHandlers.put(token, respond);
    appends.countCommands(LengthPrefixedList.count(request.payload()));
    runOrStepDown(() -> executeEffects(coordinator.on(token, request, sender.nowNanos())));
  }

  /**
   * Runs after each input to finish the takeover, resume waiting commands and append new records.
   */
  void advance() {
    if (sessions == null && markerOffset >= 0 && applier.appliedOffset() > markerOffset + 1) {
      // This leader has appended nothing after its marker, so the further records show that it has
      // been replaced.
      stop();
    } else if (sessions == null && markerOffset >= 0 && applier.appliedOffset() > markerOffset) {
      if (applier.isComplete() && !stopped) {
        // The state is already up to date, so tell the coordinator that it has nothing to replay.
        executeEffects(coordinator.replay(List.of(), markerOffset + 1, sender.nowNanos()));
      }
    }
    if (isActive()) {
      if (applier.consumeWakeUp()) {
        runOrStepDown(sessions()::resumeWaiting);
      }
      log().endGroup();
    }
    if (!stopped) {
      executeEffects(
          coordinator.handleTimePassed(sender.nowNanos(), sender.agreedTime().earliestMs()));
      appends.retryRejectedAppends();
    }
    while (isActive() && appends.tryStart(log().uncommittedBytes())) {
      executeEffects(coordinator.appendNext());
    }
  }

  /** Returns when {@link #advance} must run to start a delayed append. */
  long nextDeadline() {
    return appends.nextDeadline();
  }

  /**
   * Does the leader's periodic work. It expires client sessions, resumes waiting commands, and
   * records a code version that all of the given replicas have reached.
   */
  void handleTimePassed(List<Integer> replicas) {
    if (!isActive()) {
      return;
    }
    log().endGroup();
    appends.maybeProbeLatency();
    sessions().expireSessions();
    runOrStepDown(sessions()::resumeWaiting);
    maybeRaiseVersion(replicas);
  }

  /**
   * Appends the lowest version of the application's code that any replica runs, if it is higher
   * than the version in the log (M17).
   */
  private void maybeRaiseVersion(List<Integer> replicas) {
    int minVersion = applier.state.codeVersion();
    for (int replica : replicas) {
      if (replica != sender.self) {
        minVersion = Math.min(minVersion, reportedVersionOf(replica));
      }
    }
    if (minVersion > Math.max(writtenVersion, log().committedVersion())) {
      writtenVersion = minVersion;
      ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(0, minVersion);
      log().append(StandbyRuntimeRecords.VERSION_KEY, value, List.of(), /* attachment= */ null);
    }
  }

  /**
   * Returns the code version that a follower has recently reported, or 0 if there is no recent
   * report.
   */
  private int reportedVersionOf(int replica) {
    ReportedVersion reported = reportedVersions.get(replica);
    if (reported == null
        || sender.nowNanos() - reported.receivedAtNanos() >= VERSION_REPORT_TTL_NANOS) {
      return 0;
    }
    return reported.version();
  }

  /**
   * Runs commands, and stops this leader if they throw, so that a command's partial changes are not
   * appended. See {@link StateExceptionGuard}.
   */
  private void runOrStepDown(Runnable commands) {
    try {
      commands.run();
    } catch (RuntimeException e) {
      applier.reportFault(e);
      stop();
    }
  }

  /**
   * Ends the leadership. It discards the state's uncommitted changes (M2), fails the pending
   * requests, and lets the replica return to fetching records from its log.
   */
  void stop() {
    if (isActive()) {
      applier.state.stepDown();
      applier.setLeading(false);
    }
    stopped = true;
    executeEffects(coordinator.stop());
  }

  /**
   * Executes the coordinator's appends and responses. Its requests to read the log are ignored,
   * because {@link LogApplier} already does that.
   */
  private void executeEffects(List<CoordinatorEffect<SessionResponse, Group>> effects) {
    for (CoordinatorEffect<SessionResponse, Group> effect : effects) {
      if (effect instanceof CoordinatorEffect.Append<SessionResponse, Group> append) {
        appends.startAppend(append.records());
      } else if (effect instanceof CoordinatorEffect.Reply<SessionResponse, Group> reply) {
        appends.countReplies(LengthPrefixedList.count(reply.response().replies()));
        requireNonNull(
                responseHandlers.remove(reply.token()), "each request gets exactly one response")
            .accept(reply.response());
      } else if (!(effect instanceof CoordinatorEffect.Read)) {
        throw new IllegalArgumentException("unexpected effect " + effect);
      }
    }
  }

  /**
   * Handles the result of an append. Committed records are applied, which releases their responses.
   * A failed append of the marker is retried, and any other failure stops this leader.
   */
  private void handleAppendResult(List<Group> groups, ProduceResponse response) {
    ErrorCode error = response.error();
    if (stopped) {
      return;
    }
    if (error == ErrorCode.NONE && coordinator.isStarting()) {
      markerOffset = response.baseOffset();
      applier.resetFetchBackoff();
      executeEffects(coordinator.handleAppendCommitted(markerOffset));
    } else if (coordinator.isStarting()) {
      // Retry the marker. Even if the failed append was written, a second marker does no harm.
      coordinator.handleAppendRejected(sender.nowNanos());
    } else if (error == ErrorCode.NONE && response.baseOffset() == applier.appliedOffset()) {
      for (Group group : groups) {
        log().markCommitted(group);
        group.entries().forEach(it -> applier.apply(it.record(), it.attachment()));
      }
      applier.state.afterApply();
      log().endGroup();
      executeEffects(coordinator.handleAppendCommitted(response.baseOffset()));
    } else {
      // The records may be missing, or at other offsets than the state assumes. Only the log can
      // tell.
      if (!error.isRetriable()) {
        applier.warn(
            "its append for offset %s ended with %s; it reads the result from its log, and goes on"
                .formatted(applier.appliedOffset(), response));
      }
      stop();
    }
  }

  /**
   * Adapts the replicated state to the generic coordinator. It reports no keys to rewrite, because
   * log compaction keeps this log short.
   */
  private final class StateShard
      implements CoordinatorShard<SessionRequest, SessionResponse, Group> {
    @Override
    public Group startRecord() {
      return log().newMarkerGroup();
    }

    @Override
    public void activate(long firstOffset, long nowNanos) {
      STANDBY_LEADS_WITH_COMPLETE_STATE.check(
          applier.isComplete() && applier.appliedOffset() == firstOffset + 1,
          "applied up to offset %s, marker at offset %s, complete: %s",
          applier.appliedOffset(),
          firstOffset,
          applier.isComplete());
      log().startAt(firstOffset + 1, sender.image().requirePartition(applier.partition()));
      sessions =
          new SessionCommandProcessor(
              applier, log(), new TimeSlice(sender, applier::wakeUp), sessionTimeoutNanos);
      applier.setLeading(true);
      applier.state.becomeLeader(log());
    }

    @Override
    public void on(SessionRequest request, Consumer<SessionResponse> respond, long nowNanos) {
      // End the current record group before responding. A response waits only for the commit of
      // ended groups, and could otherwise reveal uncommitted changes.
      Consumer<SessionResponse> respondAfterCommit =
          response -> {
            log().endGroup();
            respond.accept(response);
          };
      if (request instanceof RunCommands commands) {
        sessions().handleRequest(commands, respondAfterCommit);
      } else if (request instanceof OpenSession open) {
        respondAfterCommit.accept(sessions().openSession(open.secret()));
      } else {
        throw new IllegalArgumentException("unexpected request to a leader: " + request);
      }
    }

    @Override
    public SessionResponse errorResponse(ErrorCode error, String reason) {
      return SessionResponse.failed(error, reason);
    }

    @Override
    public boolean pacesAppends() {
      return true;
    }

    @Override
    public void load(Group record) {
      throw new IllegalStateException("a standby has applied all records before it leads");
    }

    @Override
    public void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics) {}

    @Override
    public void handleTimePassed(long nowNanos, long wallClockMs) {}

    @Override
    public Collection<String> keys() {
      return List.of();
    }

    @Override
    public List<Group> stateOf(String key) {
      return List.of();
    }
  }
}
