package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.invariant.Invariant.STANDBY_LEADS_WITH_COMPLETE_STATE;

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
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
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

/**
 * Runs clients' commands against the in-memory state of a state machine or journal partition while
 * the local replica leads that partition, for at most one leader epoch.
 *
 * <p>It first appends an empty record, the marker. When the marker is committed and applied, the
 * state includes everything that earlier leaders committed, and commands can run. The log need not
 * be replayed, because the replica has been applying it as a follower (rule M1 in
 * docs/internals/protocol.md). This class reuses {@link Coordinator}, the generic part of the
 * consumer group and transaction coordinators, to batch the commands' records and to delay the
 * replies until those records are committed.
 */
final class StandbyLeader {
  private static final int MAX_PENDING_REPLIES = 10_000;

  /**
   * How long a replica's report of its code version counts. It expires because the replica may
   * restart with older code.
   */
  private static final long REPORT_VALID_NANOS = SECONDS.toNanos(3);

  private record ReportedVersion(int version, long at) {}

  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final long sessionTimeoutNanos;
  private final StandbyAppendPipeline appends;
  private final Coordinator<SessionRequest, SessionResponse, Group> core;
  private final Map<Long, Consumer<SessionResponse>> responseHandlers = new HashMap<>();
  private final Map<Integer, ReportedVersion> versions = new HashMap<>();
  /** Collects the records to append. It is null only until the coordinator's constructor has run. */
  private @Nullable RecordGroupBuilder log;

  /** Runs the clients' commands. It is null until all records up to the marker are applied. */
  private @Nullable SessionCommandProcessor sessions;

  /** The offset of this leader's marker, or −1 until the marker is committed. */
  private long marker = -1;
  private long nextToken;
  private int writtenVersion;
  private boolean stopped;

  /** Begins the takeover by appending the marker. */
  StandbyLeader(
      int epoch,
      LogApplier applier,
      CoordinatorRequestSender sender,
      long sessionTimeoutNanos,
      RoundPacerSettings pacing) {
    this.applier = applier;
    this.sender = sender;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.appends = new StandbyAppendPipeline(epoch, applier, sender, pacing, this::produced);
    CoordinatorSettings settings =
        new CoordinatorSettings(
            MAX_PENDING_REPLIES,
            appends.fullBytes(), /* rewriteBytes= */ Long.MAX_VALUE,
            StandbyAppendPipeline.RETRY_BACKOFF_MS);
    this.core =
        new Coordinator<>(
            epoch,
            settings,
            records -> {
              log = new RecordGroupBuilder(epoch, records, applier.runtime, sender);
              return new Requests();
            });
    perform(core.start());
  }

  private RecordGroupBuilder log() {
if (log == null) { throw new IllegalStateException("the coordinator provides its log when it is constructed"); }
return log;
}

private SessionCommandProcessor sessions() {
if (sessions == null) { throw new IllegalStateException("commands run only after the leader has applied its marker"); }
return sessions;
}

  /** Returns whether this leader runs commands, that is, has applied its marker and has not stopped. */
  boolean isActive() {
    return sessions != null && !stopped;
  }

  /** Returns whether this leader is active and has no pending responses or uncommitted records. */
  boolean isIdle() {
    return isActive() && responseHandlers.isEmpty() && log().nextOffset() == applier.applied();
  }

  boolean isStopped() {
    return stopped;
  }

  /** Handles a request that needs the leader, such as a client's commands, and responds once the resulting records are committed. A follower's report of its code version gets a response at once. */
  void asked(SessionRequest request, Consumer<SessionResponse> answer) {
    if (request instanceof ReportVersion report) {
      versions.put(report.brokerId(), new ReportedVersion(report.version(), sender.nowNanos()));
      answer.accept(new VersionNoted());
      return;
    }
    long token = nextToken++;
    responseHandlers.put(token, answer);
    int commandCount = request instanceof DeliverMessages ? 1 : LengthPrefixedList.count(request.payload());
appends.asked(commandCount);
    decide(() -> perform(core.on(token, request, sender.nowNanos())));
  }

  /**
   * Runs after each input to finish the takeover, resume waiting commands and append new records.
   */
  void advance() {
    if (sessions == null && marker >= 0 && applier.applied() > marker + 1) {
      // This leader has appended nothing after its marker, so the further records show that it has
      // been replaced.
      stop();
    } else if (sessions == null && marker >= 0 && applier.applied() > marker) {
      if (applier.isComplete() && !stopped) {
        // The state is already up to date, so tell the coordinator that it has nothing to replay.
perform(core.read(List.of(), marker + 1, sender.nowNanos()));
      }
    }
    if (isActive()) {
      if (applier.takeWakeUp()) {
        decide(sessions()::resume);
      }
      log().endGroup();
    }
    if (!stopped) {
      perform(core.timePassed(sender.nowNanos(), sender.agreedTime().earliestMs()));
      appends.retryRefused();
    }
    while (isActive() && appends.tryStart(log().uncommittedBytes())) {
      perform(core.appendNext());
    }
  }

  /** Returns when {@link #advance} must run to start a delayed append. */
  long nextDeadline() {
    return appends.nextDeadline();
  }

  /** Does the leader's periodic work. It expires client sessions, resumes waiting commands, and records a code version that all of the given replicas have reached. */
  void timePassed(List<Integer> replicas) {
    if (!isActive()) {
      return;
    }
    log().endGroup();
    appends.probe();
    sessions().timePassed();
    decide(sessions()::resume);
    maybeRaiseVersion(replicas);
}

/** Appends the lowest version of the application's code that any replica runs, if it is higher than the version in the log (M17). */
private void maybeRaiseVersion(List<Integer> replicas) {
int lowest = applier.state.version();
    for (int replica : replicas) {
      if (replica != sender.self) { lowest = Math.min(lowest, reportedVersionOf(replica));
      }
    }
    if (lowest > Math.max(writtenVersion, log().version())) {
      writtenVersion = lowest;
      ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(0, lowest);
      log().append(StandbyRuntimeRecords.VERSION_KEY, value, List.of(), /* attachment= */ null); } }

/** Returns the code version that a follower has recently reported, or 0 if there is no recent report. */
private int reportedVersionOf(int replica) {
ReportedVersion reported = versions.get(replica);
if (reported == null || sender.nowNanos() - reported.at() >= REPORT_VALID_NANOS) { return 0; }
return reported.version();
}

  /**
   * Runs commands, and stops this leader if they throw, so that a command's partial changes are not
   * appended. See {@link StateExceptionGuard}.
   */
  private void decide(Runnable commands) {
    try {
      commands.run();
    } catch (RuntimeException e) {
      applier.fault(e);
      stop();
    }
  }

  /** Ends the leadership. It discards the state's uncommitted changes (M2), fails the pending requests, and lets the replica return to fetching records from its log. */
  void stop() {
    if (isActive()) {
      applier.state.stepDown();
      applier.setLeading(false);
    }
    stopped = true;
    perform(core.stop());
  }

  /** Executes the coordinator's appends and responses. Its requests to read the log are ignored, because {@link LogApplier} already does that. */
  private void perform(List<CoordinatorEffect<SessionResponse, Group>> effects) {
    for (CoordinatorEffect<SessionResponse, Group> effect : effects) {
      if (effect instanceof CoordinatorEffect.Append<SessionResponse, Group> append) {
        appends.add(append.records());
      } else if (effect instanceof CoordinatorEffect.Reply<SessionResponse, Group> reply) {
        appends.replied(LengthPrefixedList.count(reply.response().replies()));
        requireNonNull(responseHandlers.remove(reply.token()), "each request gets exactly one response").accept(reply.response());
      } else if (!(effect instanceof CoordinatorEffect.Read)) {
        throw new IllegalArgumentException("unexpected effect " + effect);
      }
    }
  }

  /** Handles the result of an append. Committed records are applied, which releases their responses. A failed append of the marker is retried, and any other failure stops this leader. */
  private void produced(List<Group> groups, ProduceResponse response) {
    ErrorCode error = response.error();
    if (stopped) {
      return;
    }
    if (error == ErrorCode.NONE && core.isStarting()) {
      marker = response.baseOffset();
      applier.retryNow();
      perform(core.appended(marker));
    } else if (core.isStarting()) {
      // Retry the marker. Even if the failed append was written, a second marker does no harm.
      core.appendRefused(sender.nowNanos());
    } else if (error == ErrorCode.NONE && response.baseOffset() == applier.applied()) {
      for (Group group : groups) {
        log().committed(group);
        group.entries().forEach(it -> applier.apply(it.record(), it.attachment()));
      }
      applier.state.afterApply();
      log().endGroup();
      perform(core.appended(response.baseOffset()));
    } else {
      // The records may be missing, or at other offsets than the state assumes. Only the log can tell.
if (!error.isRetriable()) {
        applier.warn(
            "its append for offset %s ended with %s; it reads the result from its log, and goes on"
                .formatted(applier.applied(), response));
      }
      stop();
    }
  }

  /**
   * Adapts the replicated state to the generic coordinator. It reports no keys to rewrite, because
   * log compaction keeps this log short.
   */
  private final class Requests implements CoordinatorShard<SessionRequest, SessionResponse, Group> {
    @Override
    public Group started() {
      return log().marker();
    }

    @Override
    public void lead(long firstOffset, long now) {
      STANDBY_LEADS_WITH_COMPLETE_STATE.check(
          applier.isComplete() && applier.applied() == firstOffset + 1,
          "applied up to offset %s, marker at offset %s, complete: %s",
          applier.applied(),
          firstOffset,
          applier.isComplete());
      log().startAt(firstOffset + 1, sender.image().requirePartition(applier.partition()));
      sessions =
          new SessionCommandProcessor(
              applier, log(), new TimeSlice(sender, applier::wakeUp), sessionTimeoutNanos);
      applier.setLeading(true);
      applier.state.lead(log());
    }

    @Override
    public void on(SessionRequest request, Consumer<SessionResponse> answer, long now) {
      // End the current record group before responding. A response waits only for the commit of
      // ended groups, and could otherwise reveal uncommitted changes.
      Consumer<SessionResponse> afterCommit =
          response -> {
            log().endGroup();
            answer.accept(response);
          };
      if (request instanceof RunCommands commands) {
        sessions().on(commands, afterCommit);
      } else if (request instanceof DeliverMessages delivery) {
        applier.state.delivered(delivery.payload().slice(), afterCommit);
      } else if (request instanceof OpenSession open) {
        afterCommit.accept(sessions().open(open.secret()));
      } else {
        throw new IllegalArgumentException("unexpected request to a leader: " + request);
      }
    }

    @Override
    public SessionResponse refused(ErrorCode error, String reason) {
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
    public void topicsChanged(Map<String, TopicIdAndPartitionCount> topics) {}

    @Override
    public void timePassed(long now, long wallClockMs) {}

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
