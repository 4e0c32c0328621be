package io.tidemark.internal.standby;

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
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.retry.RoundPacerSettings;
import io.tidemark.internal.standby.RecordGroupBuilder.Group;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Leads a replicated state during one epoch. Its {@link Coordinator} writes the marker, batches the
 * records, and holds back answers until they are committed. It loads nothing, because the replica
 * has followed the log (M1). Each append is one batch.
 */
final class StandbyLeader {
  private static final int MAX_PENDING_REPLIES = 10_000;

  /** After this time, the replica may have restarted with older code. */
  private static final long REPORT_VALID_NANOS = 3_000_000_000L;

  private record ReportedVersion(int version, long at) {}

  private final LogApplier applied;
  private final CoordinatorRequestSender calls;
  private final long sessionTimeoutNanos;
  private final StandbyAppendPipeline appends;
  private final Coordinator<SessionRequest, SessionResponse, Group> core;
  private final Map<Long, Consumer<SessionResponse>> asks = new HashMap<>();
  private final Map<Integer, ReportedVersion> versions = new HashMap<>();
  private RecordGroupBuilder log;

  /** Null until all records up to the marker are applied. */
  private SessionCommandProcessor sessions;

  private long marker = -1;
  private long nextToken;
  private int writtenVersion;
  private boolean stopped;

  StandbyLeader(
      int epoch,
      LogApplier applied,
      CoordinatorRequestSender calls,
      long sessionTimeoutNanos,
      RoundPacerSettings pacing) {
    this.applied = applied;
    this.calls = calls;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.appends = new StandbyAppendPipeline(epoch, applied, calls, pacing, this::produced);
    CoordinatorSettings settings =
        new CoordinatorSettings(
            MAX_PENDING_REPLIES,
            appends.fullBytes(),
            Long.MAX_VALUE,
            StandbyAppendPipeline.RETRY_BACKOFF_MS);
    this.core =
        new Coordinator<>(
            epoch,
            settings,
            records -> {
              log = new RecordGroupBuilder(epoch, records, applied.runtime, calls);
              return new Requests();
            });
    perform(core.start());
  }

  int epoch() {
    return core.epoch();
  }

  boolean isActive() {
    return sessions != null && !stopped;
  }

  /** Returns whether it leads, and no answer or record waits. */
  boolean isIdle() {
    return isActive() && asks.isEmpty() && log.nextOffset() == applied.applied();
  }

  boolean isStopped() {
    return stopped;
  }

  void asked(SessionRequest request, Consumer<SessionResponse> answer) {
    if (request.kind() == SessionRequest.Kind.VERSION) {
      versions.put((int) request.session(), new ReportedVersion((int) request.first(), calls.now));
      answer.accept(SessionResponse.of(0, List.of()));
      return;
    }
    long token = nextToken++;
    asks.put(token, answer);
    appends.asked(LengthPrefixedList.count(request.calls()));
    decide(() -> perform(core.on(token, request, calls.now)));
  }

  /** Ends the handling of an input: appends what the state has added during it. */
  void advance() {
    if (sessions == null && marker >= 0 && applied.applied() > marker + 1) {
      // The records behind the marker are those of a later leader.
      stop();
    } else if (sessions == null && marker >= 0 && applied.applied() > marker) {
      if (applied.isComplete() && !stopped) {
        perform(core.read(List.of(), marker + 1, calls.now));
      }
    }
    if (isActive()) {
      if (applied.takeWakeUp()) {
        decide(sessions::resume);
      }
      log.endGroup();
    }
    if (!stopped) {
      perform(core.timePassed(calls.now, calls.time.earliestMs()));
      appends.retryRefused();
    }
    while (isActive() && appends.tryStart(log.uncommittedBytes())) {
      perform(core.appendNext());
    }
  }

  long nextDeadline() {
    return appends.nextDeadline();
  }

  void timePassed(List<Integer> replicas) {
    if (!isActive()) {
      return;
    }
    log.endGroup();
    appends.probe();
    sessions.timePassed();
    decide(sessions::resume);
    int lowest = applied.state.version();
    for (int replica : replicas) {
      ReportedVersion reported = versions.get(replica);
      if (replica != calls.self) {
        boolean isValid = reported != null && calls.now - reported.at() < REPORT_VALID_NANOS;
        lowest = Math.min(lowest, isValid ? reported.version() : 0);
      }
    }
    if (lowest > Math.max(writtenVersion, log.version())) {
      writtenVersion = lowest;
      ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(0, lowest);
      log.append(StandbyRuntimeRecords.VERSION_KEY, value, List.of(), null);
    }
  }

  /**
   * For work that runs commands. A stopped leader appends nothing; see {@link StateExceptionGuard}.
   */
  private void decide(Runnable commands) {
    try {
      commands.run();
    } catch (RuntimeException e) {
      applied.fault(e);
      stop();
    }
  }

  /** Drops all that is not committed (M2). The replica follows its log again. */
  void stop() {
    if (isActive()) {
      applied.state.stepDown();
      applied.setLeading(false);
    }
    stopped = true;
    perform(core.stop());
  }

  private void perform(List<CoordinatorEffect<SessionResponse, Group>> effects) {
    for (CoordinatorEffect<SessionResponse, Group> effect : effects) {
      if (effect instanceof CoordinatorEffect.Append<SessionResponse, Group> append) {
        appends.add(append.records());
      } else if (effect instanceof CoordinatorEffect.Reply<SessionResponse, Group> reply) {
        appends.replied(LengthPrefixedList.count(reply.response().replies()));
        asks.remove(reply.token()).accept(reply.response());
      } else if (!(effect instanceof CoordinatorEffect.Read)) {
        throw new IllegalArgumentException("unexpected effect " + effect);
      }
    }
  }

  private void produced(List<Group> groups, ProduceResponse response) {
    ErrorCode error = response.error();
    if (stopped) {
      return;
    }
    if (error == ErrorCode.NONE && core.isStarting()) {
      marker = response.baseOffset();
      applied.retryNow();
      perform(core.appended(marker));
    } else if (core.isStarting()) {
      // Either nothing was written, or a second marker does no harm.
      core.appendRefused(calls.now);
    } else if (error == ErrorCode.NONE && response.baseOffset() == applied.applied()) {
      for (Group group : groups) {
        log.committed(group);
        group.entries().forEach(it -> applied.apply(it.record(), it.attachment()));
      }
      applied.state.afterApply();
      log.endGroup();
      perform(core.appended(response.baseOffset()));
    } else {
      if (!error.isRetriable()) {
        applied.warn(
            "its append for offset %s ended with %s; it reads the result from its log, and goes on"
                .formatted(applied.applied(), response));
      }
      stop();
    }
  }

  /** The coordinator's view of the state. The cleaner keeps the log short, so it has no keys. */
  private final class Requests implements CoordinatorShard<SessionRequest, SessionResponse, Group> {
    @Override
    public Group started() {
      return log.marker();
    }

    @Override
    public void lead(long firstOffset, long now) {
      log.startAt(firstOffset + 1, calls.image.partition(applied.partition()));
      sessions =
          new SessionCommandProcessor(
              applied, log, new TimeSlice(calls, applied::wakeUp), sessionTimeoutNanos);
      applied.setLeading(true);
      applied.state.lead(log);
    }

    @Override
    public void on(SessionRequest request, Consumer<SessionResponse> answer, long now) {
      // An answer waits only for ended groups, but it may speak of all appended records.
      Consumer<SessionResponse> afterCommit =
          response -> {
            log.endGroup();
            answer.accept(response);
          };
      if (request.kind() == SessionRequest.Kind.DELIVER) {
        applied.state.delivered(LengthPrefixedList.split(request.calls()).get(0), afterCommit);
      } else {
        sessions.on(request, afterCommit);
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
