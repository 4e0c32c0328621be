package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.idempotency.IdempotencyKeyRecord;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.state.EmptyStateHistory;
import io.tidemark.machines.internal.core.state.MachineStore;
import io.tidemark.machines.internal.core.state.MachineWriter;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import io.tidemark.machines.internal.core.timers.TimerIndexEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hosts all state machines of one type on one replica of a partition. This is the entry point
 * through which the replication layer delivers committed records, client requests, clock ticks and
 * leadership changes, and it dispatches each to the responsible component.
 *
 * <p>Only the leader runs command handlers, through a {@link CommandExecutor}. Followers apply the
 * resulting events as they commit, so they can take over without replaying the log.
 *
 * @param <S> type of the state
 */
public final class MachineHost<S> implements ReplicatedState {

  private static final int CHECKPOINT_ENTRY_BYTES = 48;

  public final MachineHostComponents<S> parts;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final MachineStore<S> store;
  private final MachineInspector<S> inspector;

  /** The executor of the current leader epoch, or null unless this replica is the leader. */
  private @Nullable CommandExecutor<S> executor;

  private long snapshotsInEarlierEpochs;

  /**
   * Creates a host that pauses no timers and reports no missing sample, for tests and simulations.
   *
   * @param salt a secret input to the indexes' hash function, so that nobody can choose IDs that
   *     collide
   */
  public MachineHost(MachineLogic<S> logic, ReplicatedStateContext context, UUID salt) {
    this(logic, context, salt, TimerCrashGuard.NONE, NodeStart.BEFORE_ALL_RECORDS);
  }

  public MachineHost(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      UUID salt,
      TimerCrashGuard crashGuard,
      NodeStart nodeStart) {
    this.parts = new MachineHostComponents<>(logic, context, salt, crashGuard, nodeStart);
    this.logic = logic;
    this.context = context;
    this.store = parts.store;
    this.inspector = new MachineInspector<>(parts);
  }

  @Override
  @SuppressWarnings("unchecked")
  public void apply(Record record, @Nullable Object attachment) {
    if (MachineWriter.SUPERSEDED.equals(attachment)) {
      return;
    }
    char kind = MachineRecords.kindOf(record.requireKey());
    if (attachment != null) {
      // This leader computed the state when it appended the record, so no handler runs again.
      store.setCommitted((MachineState<S>) attachment);
      requireExecutor().writer.handleCommitted((MachineState<S>) attachment);
    } else if (kind == EmptyStateHistory.KIND) {
      store.empty.apply(record);
    } else if (kind == 0) {
      store.apply(record);
    } else if (kind == TimerRecord.KIND) {
      TimerIndexEntry replaced = parts.timers.apply(record);
      if (executor != null) {
        executor.scheduler.handleCommitted(record, replaced);
      }
    } else if (kind == ListRecord.KIND) {
      parts.lists.apply(record);
    } else if (kind == IdempotencyKeyRecord.KIND) {
      parts.keys.apply(record);
    } else if (kind == MonotonicClusterTime.KIND) {
      parts.clusterTime.apply(record);
    } else {
      throw NewerFormatException.unknownKind("record of a state machine", kind);
    }
  }

  @Override
  public void afterApply() {
    store.afterApply();
    if (executor != null) {
      executor.scheduler.afterApply();
    }
  }

  @Override
  public void becomeLeader(ReplicatedStateLog log) {
    store.setLeading(true);
    store.empty.becomeLeader(log, context.maxBytes() - CommandExecutor.RESERVED_BYTES);
    parts.clusterTime.setLeading(true);
    CommandExecutor<S> newExecutor = new CommandExecutor<>(parts, log);
    executor = newExecutor;
    parts.handoff.becomeLeader(
        machineId ->
            Optional.ofNullable(newExecutor.findLatestOrLoad(machineId))
                .ifPresent(newExecutor.writer::snapshotForRepair));
    parts.lists.becomeLeader(log, newExecutor::findLatestOrLoad);
  }

  @Override
  public void stepDown() {
    parts.fullestMachine.stepDown();
    CommandExecutor<S> leader = requireExecutor();
    snapshotsInEarlierEpochs += leader.writer.snapshotCount();
    leader.close();
    executor = null;
    store.setLeading(false);
    parts.handoff.stepDown();
    parts.clusterTime.setLeading(false);
    parts.keys.stepDown();
    parts.lists.stepDown();
  }

  /**
   * Returns the command executor, for inputs that the replication layer passes only to a leader.
   */
  private CommandExecutor<S> requireExecutor() {
    if (executor == null) {
      throw new IllegalStateException("only the partition's leader has a command executor");
    }
    return executor;
  }

  private MachineCall decodeRequest(ByteBuffer bytes) {
    try {
      return MachineCall.decode(bytes);
    } catch (IllegalArgumentException e) {
      throw new MachineFailure(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  @Override
  public @Nullable ByteBuffer handleCommand(ByteBuffer bytes) {
    try {
      MachineCall request = decodeRequest(bytes);
      if (request.operation() != MachineOperation.HANDLE) {
        return requireExecutor().scheduler.retryOrDiscard(request);
      }
      ByteBuffer idempotencyKey = IdempotencyKeyRecord.qualifiedKeyOf(request);
      if (idempotencyKey != null && parts.keys.mayBeDuplicate(idempotencyKey)) {
        return parts.keys.findOriginalReply(request, idempotencyKey);
      }
      if (context.pausesSideEffects() && logic.name().equals(TopicName.JOBS_TYPE)) {
        throw new MachineFailure(ErrorCode.RESTORING, "jobs wait until the restore is finished");
      }
      String diskFullReason = context.diskFullReason();
      if (diskFullReason != null) {
        throw new MachineFailure(ErrorCode.DISK_FULL, diskFullReason);
      }
      if (parts.handoff.mustWait(request)) {
        return null;
      }
      CommandExecutor<S> leader = requireExecutor();
      MachineState<S> machine = leader.findLatestOrLoad(request.id());
      if (machine == null) {
        // The replication layer submits the command again once the state machine is loaded.
        return null;
      }
      return leader.runCommand(machine, request.message(), null, idempotencyKey);
    } catch (MachineFailure e) {
      if (parts.handoff.seekCapableReplica(e)) {
        return null;
      }
      parts.countFailedCommand();
      return e.encodeReply();
    }
  }

  @Override
  public ByteBuffer encodeRejection(ErrorCode error, String reason) {
    return new MachineFailure(error, reason).encodeReply();
  }

  @Override
  public void prefetch(ByteBuffer command) {
    try {
      MachineCall request = decodeRequest(command);
      ByteBuffer idempotencyKey = IdempotencyKeyRecord.qualifiedKeyOf(request);
      if (idempotencyKey == null || !parts.keys.mayBeDuplicate(idempotencyKey)) {
        requireExecutor().findLatestOrLoad(request.id());
      }
    } catch (MachineFailure e) {
      // Prefetching is only an optimization. The failure is reported when the command runs.
    }
  }

  @Override
  public void handleQuery(ByteBuffer bytes, Consumer<@Nullable ByteBuffer> respond) {
    ByteBuffer reply;
    try {
      MachineCall request = decodeRequest(bytes);
      boolean isInspection = request.operation() == MachineOperation.INSPECT && executor != null;
      if (request.operation() == MachineOperation.LIST) {
        respond.accept(parts.lists.readPage(request));
        return;
      } else if (request.operation() != MachineOperation.HANDLE && !isInspection) {
        respond.accept(executor == null ? null : executor.scheduler.listParkedWork(request));
        return;
      }
      MachineState<S> machine = parts.findCommitted(request.id());
      if (machine == null) {
        if (!store.load(
            request.id(), () -> context.runQueryStep(respond, it -> handleQuery(bytes, it)))) {
          respond.accept(null);
        }
        return;
      } else if (isInspection) {
        inspector.inspect(machine, requireExecutor().scheduler.parked, respond);
        return;
      }
      reply = runQueryHandler(machine, request.message());
    } catch (MachineFailure e) {
      // A follower does not report the failure, because it may only run an older release than the
      // leader, or lack the state machine's state.
      boolean mustRetry = executor == null || parts.handoff.seekCapableReplica(e);
      reply = mustRetry ? null : e.encodeReply();
    }
    respond.accept(reply);
  }

  /**
   * Runs the application's query handler, and returns the encoded reply. Fails if the reply is too
   * large to send.
   */
  private ByteBuffer runQueryHandler(MachineState<S> machine, Payload query) {
    ByteBuffer reply =
        MachineReply.encodeSuccess(
            store.runHandlers(machine, query, it -> logic.query(it.requireState(), query)));
    MachineFailure.requireFits(reply.remaining(), context.maxBytes(), "its answer");
    return reply;
  }

  @Override
  public void handlePeerQuery(ByteBuffer request, Consumer<@Nullable ByteBuffer> respond) {
    parts.handoff.handlePeerRequest(request, respond);
  }

  @Override
  public Runnable watch(ByteBuffer query, long offset, Runnable onChange) {
    try {
      return store.watch(decodeRequest(query).id(), offset, onChange);
    } catch (MachineFailure e) {
      return ReplicatedState.super.watch(query, offset, onChange);
    }
  }

  @Override
  public void handleTimePassed() {
    store.handleTimePassed();
    parts.keys.handleTimePassed();
    parts.problems.handleTimePassed();
    parts.handoff.handleTimePassed();
    parts.lists.handleTimePassed();
    if (executor != null) {
      executor.handleTimePassed();
    }
  }

  @Override
  public boolean hasWorkDueSoon() {
    return executor != null && executor.scheduler.hasWorkDueSoon();
  }

  /**
   * Returns the committed state machine IDs in a list (a secondary index), or null if the list is
   * not completely built. Simulations use this method.
   */
  public @Nullable List<String> listedIds(String listName) {
    return parts.lists.allIds(listName);
  }

  /**
   * Returns the failed timers that the leader lists for operators, or an empty list on a follower.
   * Simulations use this method.
   */
  public List<ParkedWorkEntry> parkedWork() {
    return executor == null ? List.of() : executor.scheduler.parked.entries();
  }

  /** Returns how far a simulated clock can advance before a timer is due, or −1 on a follower. */
  public long msToNextTimer() {
    return executor == null ? -1 : executor.scheduler.msToNextTimer();
  }

  @Override
  public boolean isHealthy() {
    ReleaseCheckStatus check = releaseCheckStatus();
    // A leader that is still checking stays, because all replicas may have just restarted.
    boolean isReleaseTrusted =
        executor == null ? check == ReleaseCheckStatus.PASSED : check != ReleaseCheckStatus.FAILED;
    return parts.handoff.isFitToLead() && isReleaseTrusted;
  }

  @Override
  public ReleaseCheckStatus releaseCheckStatus() {
    return store.releaseCheckStatus();
  }

  @Override
  public void readStateSample(ByteBuffer sample) {
    store.readStateSample(sample);
  }

  @Override
  public void handleCheckpointDiscarded() {
    store.handleCheckpointDiscarded();
  }

  @Override
  public int codeVersion() {
    return store.acceptedVersion();
  }

  @Override
  public MachinesStatus status() {
    return new MachinesStatus(
        logic.name(),
        store.size(),
        store.inMemoryCount(),
        parts.timers.size(),
        parts.timers.parkedCount(),
        executor == null ? List.of() : executor.scheduler.parked.oldestOfEachCommand(),
        parts.commandCount(),
        parts.failedCommandCount(),
        snapshotsInEarlierEpochs + (executor == null ? 0 : executor.writer.snapshotCount()),
        store.divergences(),
        store.hasStartedWithoutSample(),
        context.isCaughtUp() ? parts.problems.unavailableCount() : 0,
        parts.problems.describeForStatus());
  }

  @Override
  public void writeCheckpoint(CheckpointWriter out) {
    store.writeCheckpoint(out);
    parts.clusterTime.writeCheckpoint(out);
    parts.timers.writeCheckpoint(out);
    parts.keys.writeCheckpoint(out);
    parts.lists.writeCheckpoint(out);
  }

  @Override
  public void readCheckpoint(CheckpointReader in) {
    store.readCheckpoint(in);
    parts.clusterTime.readCheckpoint(in);
    parts.timers.readCheckpoint(in);
    parts.keys.readCheckpoint(in);
    parts.lists.readCheckpoint(in);
  }

  @Override
  public long checkpointBytes() {
    long entries = store.size() + parts.timers.size();
    // A growing buffer can be twice as large as its content.
    return CHECKPOINT_ENTRY_BYTES * entries
        + 2 * (parts.keys.heapBytes() + parts.lists.heapBytes() + store.sampleBytes());
  }

  /**
   * Returns a value that changes with the type's version or schema, which invalidates the replica's
   * checkpoint. Such a release must replay the log to find the state machines that it cannot read
   * (M15).
   */
  @Override
  public String checkpointSchema() {
    return logic.settings().version()
        + "/"
        + logic.settings().keyHashBits()
        + "/"
        + logic.schemaFingerprint();
  }
}
