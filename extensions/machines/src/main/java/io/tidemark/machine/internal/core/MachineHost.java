package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machine.internal.core.idempotency.IdempotencyKeyRecord;
import io.tidemark.machine.internal.core.lists.ListRecord;
import io.tidemark.machine.internal.core.messaging.AcceptedMessageIds;
import io.tidemark.machine.internal.core.messaging.MessagesStatus;
import io.tidemark.machine.internal.core.messaging.ParkedMessages;
import io.tidemark.machine.internal.core.messaging.PendingMessages;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.state.EmptyStateHistory;
import io.tidemark.machine.internal.core.state.MachineStore;
import io.tidemark.machine.internal.core.state.MachineWriter;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts;
import io.tidemark.machine.internal.core.timers.FormerLeaderAttempts;
import io.tidemark.machine.internal.core.timers.TimerCrashGuard;
import io.tidemark.machine.internal.core.timers.TimerIndexEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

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
  private final ReplicatedStateContext host;
  private final MachineStore<S> store;
  private final MachineOutboxCompactionLimits outboxLimits;

  /** The executor of the current leader epoch, or null unless this replica is the leader. */
  private @Nullable CommandExecutor<S> executor;

  private long earlierSnapshots;

  /**
   * Creates a host that runs external calls without a thread pool, for tests and simulations.
   *
   * @param salt a secret input to the indexes' hash function, so that nobody can choose IDs that collide
   */
  public MachineHost(MachineLogic<S> logic, ReplicatedStateContext host, UUID salt) {
    this(logic, host, salt, new ExternalCallAttempts(logic, TimerCrashGuard.NONE, host::now));
  }

  public MachineHost(
      MachineLogic<S> logic,
      ReplicatedStateContext host,
      UUID salt,
      ExternalCallAttempts attempts) {
    this.parts = new MachineHostComponents<>(logic, host, salt, attempts);
    this.logic = logic;
    this.host = host;
    this.store = parts.store;
    this.outboxLimits = new MachineOutboxCompactionLimits(host);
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
      store.set((MachineState<S>) attachment);
      requireExecutor().writer.committed((MachineState<S>) attachment);
    } else if (kind == EmptyStateHistory.KIND) {
      store.empty.apply(record);
    } else if (kind == 0) {
      store.apply(record);
    } else if (kind == TimerRecord.KIND) {
      TimerIndexEntry ended = parts.timers.apply(record);
      if (executor != null) {
        executor.scheduler.committed(record, ended);
      }
    } else if (kind == PendingMessages.KIND && executor != null) {
      executor.sender.committed(record);
    } else if (kind == PendingMessages.KIND) {
      parts.outgoing.apply(record);
    } else if (kind == AcceptedMessageIds.KIND) {
      parts.acceptedIds.apply(record);
    } else if (kind == ParkedMessages.KIND) {
      parts.parkedMessages.apply(record);
    } else if (kind == ListRecord.KIND) {
      parts.lists.apply(record);
    } else if (kind == MachineOutboxCompactionLimits.KIND) {
      outboxLimits.apply(record);
    } else if (kind == IdempotencyKeyRecord.KIND) {
      parts.keys.apply(record);
    } else if (kind == MonotonicClusterTime.KIND) {
      parts.clusterTime.apply(record);
    } else {
      throw NewerFormatException.ofKind("record of a state machine", kind);
    }
  }

  @Override
  public void afterApply() {
    store.afterApply();
    if (executor != null) {
      executor.afterApply();
    }
  }

  @Override
  public void lead(ReplicatedStateLog log) {
    store.setLeading(true);
    store.empty.lead(log, host.maxBytes() - CommandExecutor.RESERVE_BYTES);
    parts.clusterTime.setLeading(true);
    CommandExecutor<S> newExecutor = new CommandExecutor<>(parts, log);
executor = newExecutor;
parts.handoff.lead(id -> Optional.ofNullable(newExecutor.newest(id)).ifPresent(newExecutor.writer::repair));
parts.lists.lead(log, newExecutor::newest);
    outboxLimits.lead(log);
  }

  @Override
  public void stepDown() {
    parts.fullest.stepDown();
    CommandExecutor<S> leader = requireExecutor();
earlierSnapshots += leader.writer.snapshots();
leader.close();
    executor = null;
    parts.parkedMessages.stepDown();
    store.setLeading(false);
    parts.handoff.stepDown();
    parts.clusterTime.setLeading(false);
    parts.keys.stepDown();
    parts.lists.stepDown();
    outboxLimits.stepDown();
  }

  /** Returns the command executor, for inputs that the replication layer passes only to a leader. */
private CommandExecutor<S> requireExecutor() {
if (executor == null) { throw new IllegalStateException("only the partition's leader has a command executor"); }
return executor;
}

private MachineCall decode(ByteBuffer bytes) {
    try {
      return MachineCall.decode(bytes);
    } catch (IllegalArgumentException e) {
      throw new MachineFailure(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  @Override
  public @Nullable ByteBuffer command(ByteBuffer bytes) {
    try {
      MachineCall call = decode(bytes);
      if (call.operation() == MachineOperation.OUTBOX) {
        return outboxLimits.run(call);
      } else if (call.operation() == MachineOperation.DISCARD_MESSAGES) {
        return requireExecutor().discardMessagesTo(call.key());
      } else if (call.operation() == MachineOperation.OPERATOR_COMMAND) {
        Payload json = call.message();
        call =
            new MachineCall(
                call.id(),
                call.key(),
                MachineFailure.guarded(() -> logic.readOperatorCommand(json)));
      } else if (call.operation() != MachineOperation.HANDLE) {
        return requireExecutor().scheduler.change(call);
      }
      ByteBuffer key = IdempotencyKeyRecord.nameOf(call);
      if (key != null && parts.keys.mayBeUsed(key)) {
        return parts.keys.replyTo(call, key);
      }
      if (host.pausesSideEffects() && logic.name().equals(TopicName.JOBS_TYPE)) {
        throw new MachineFailure(ErrorCode.RESTORING, "jobs wait until the restore is finished");
      }
      String full = host.diskFull();
      if (full != null) {
        throw new MachineFailure(ErrorCode.DISK_FULL, full);
      }
      if (parts.handoff.holds(call)) { return null; }
CommandExecutor<S> leader = requireExecutor();
MachineState<S> tip = leader.newest(call.id());
if (tip == null) {
// The replication layer submits the command again once the state machine is loaded.
return null; }
return leader.run(tip, call.message(), null, null, key);
    } catch (MachineFailure e) {
      if (parts.handoff.seek(e)) {
        return null;
      }
      parts.countFailedCommand();
      return e.reply();
    }
  }

  @Override
  public ByteBuffer refusal(ErrorCode error, String reason) {
    return new MachineFailure(error, reason).reply();
  }

  @Override
  public void prefetch(ByteBuffer command) {
    try {
      MachineCall call = decode(command);
      ByteBuffer key = IdempotencyKeyRecord.nameOf(call);
      if (key == null || !parts.keys.mayBeUsed(key)) {
        requireExecutor().newest(call.id());
      }
    } catch (MachineFailure e) {
      // Prefetching is only an optimization. The failure is reported when the command runs.
    }
  }

  @Override
  public void query(ByteBuffer bytes, Consumer<@Nullable ByteBuffer> answer) {
    ByteBuffer reply;
    try {
      MachineCall call = decode(bytes);
      boolean isInspection = call.operation() == MachineOperation.INSPECT && executor != null;
      if (call.operation() == MachineOperation.LIST) {
        answer.accept(parts.lists.page(call));
        return;
      } else if (call.operation() == MachineOperation.FIND_PARKED && executor != null) {
        executor.inspections.findParked(call, answer);
        return;
      } else if (call.operation() == MachineOperation.DESCRIBE && executor != null) {
        answer.accept(
            MachineReply.of(MachineFailure.guarded(() -> MachineTypeDescription.encode(logic))));
        return;
      } else if (call.operation() != MachineOperation.HANDLE && !isInspection) {
        answer.accept(executor == null ? null : executor.scheduler.list(call));
        return;
      }
      MachineState<S> tip = parts.findCommitted(call.id());
      if (tip == null) {
        if (!store.load(call.id(), () -> host.runQuery(answer, it -> query(bytes, it)))) {
          answer.accept(null);
        }
        return;
      } else if (isInspection) { requireExecutor().inspections.start(tip, call, answer);
        return;
      }
      reply = answer(tip, call.message());
    } catch (MachineFailure e) {
      // A follower does not report the failure, because it may only run an older release than the
      // leader, or lack the state machine's state.
      boolean mustRetry = executor == null || parts.handoff.seek(e);
reply = mustRetry ? null : e.reply();
    }
    answer.accept(reply);
  }

  /** Runs the application's query handler, and returns the encoded reply. Fails if the reply is too large to send. */
  private ByteBuffer answer(MachineState<S> tip, Payload query) {
    ByteBuffer reply =
        MachineReply.of(store.handle(tip, query, it -> logic.query(it.requireState(), query)));
    MachineFailure.requireFits(reply.remaining(), host.maxBytes(), "its answer");
    return reply;
  }

  @Override
  public void delivered(ByteBuffer delivery, Consumer<SessionResponse> answer) {
    requireExecutor().receiver.delivered(delivery, answer);
  }

  @Override
  public void askedByPeer(ByteBuffer question, Consumer<@Nullable ByteBuffer> answer) {
    if (FormerLeaderAttempts.isQuestion(question)) {
      // Do not respond while this replica still acts as the leader. It could start further attempts
      // after responding, and the new leader would repeat them.
      answer.accept(
          executor == null ? parts.timers.formerAttempts.answer(question, host.maxBytes()) : null);
    } else {
      parts.handoff.asked(question, answer);
    }
  }

  @Override
  public Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    try {
      return store.watch(decode(query).id(), offset, changed);
    } catch (MachineFailure e) {
      return ReplicatedState.super.watch(query, offset, changed);
    }
  }

  @Override
  public void timePassed() {
    store.timePassed();
    parts.attempts.timePassed();
    parts.keys.timePassed();
    parts.problems.timePassed();
    parts.handoff.timePassed();
    parts.lists.timePassed();
    if (executor != null) {
      executor.timePassed();
    }
  }

  @Override
  public boolean isDueSoon() {
    return executor != null && (executor.scheduler.isDueSoon() || executor.sender.isDueSoon());
  }

  @Override
  public void epochAt(int leaderEpoch, long offset) {
    outboxLimits.epochAt(leaderEpoch, offset);
  }

  @Override
  public long compactionLimit(long applied) {
    return outboxLimits.compactionLimit(applied);
  }

  /** Returns the committed state machine IDs in a list (a secondary index), or null if the list is not completely built. Simulations use this method. */
  public @Nullable List<String> listed(String list) {
    return parts.lists.all(list);
  }

  /** Returns the failed timers, messages and external calls that the leader lists for operators, or an empty list on a follower. Simulations use this method. */
  public List<ParkedWorkEntry> parkedWork() {
    return executor == null ? List.of() : executor.scheduler.parked.entries();
  }

  /** Returns how far a simulated clock can advance before a timer is due, or −1 on a follower. */
  public long msToNextTimer() {
    return executor == null ? -1 : executor.scheduler.msToNext();
  }

  @Override
  public boolean mayRunExternalCalls() {
    // An idle leader counts too, because it can start an attempt before the next heartbeat.
    return executor == null ? !parts.timers.formerAttempts.isEmpty() : parts.attempts.isInUse();
  }

  @Override
  public boolean isHealthy() {
    return parts.handoff.isFitToLead() && (executor != null || !store.hasUnchecked());
  }

  @Override
  public int version() {
    return logic.settings().version();
  }

  @Override
  public MachinesStatus status() {
    return new MachinesStatus(
        logic.name(),
        store.size(),
        store.inMemory(),
        parts.timers.size() - parts.timers.calls.size() - (int) parts.parkedMessages.size(),
        parts.timers.parked(),
        executor == null ? null : executor.scheduler.parked.oldest(),
        executor == null ? List.of() : executor.scheduler.parked.causes(),
        parts.commandCount(), parts.failedCommandCount(),
        earlierSnapshots + (executor == null ? 0 : executor.writer.snapshots()),
        store.divergences(),
        host.isCaughtUp() ? parts.problems.unavailable() : 0,
        parts.problems.shown(),
        executor == null
            ? new MessagesStatus(parts.outgoing.size(), parts.parkedMessages.size(), 0, Map.of())
            : executor.sender.status(parts.parkedMessages.size()),
        parts.timers.calls.status(parts.clusterTime.read()));
  }

  @Override
  public void writeCheckpoint(CheckpointWriter out) {
    store.writeCheckpoint(out);
    parts.clusterTime.writeCheckpoint(out);
    parts.timers.writeCheckpoint(out);
    parts.parkedMessages.writeCheckpoint(out);
    parts.outgoing.writeCheckpoint(out);
    parts.acceptedIds.writeCheckpoint(out);
    parts.keys.writeCheckpoint(out);
    parts.lists.writeCheckpoint(out);
    outboxLimits.writeCheckpoint(out);
  }

  @Override
  public void readCheckpoint(CheckpointReader in) {
    store.readCheckpoint(in);
    parts.clusterTime.readCheckpoint(in);
    parts.timers.readCheckpoint(in);
    parts.parkedMessages.readCheckpoint(in);
    parts.outgoing.readCheckpoint(in);
    parts.acceptedIds.readCheckpoint(in);
    parts.keys.readCheckpoint(in);
    parts.lists.readCheckpoint(in);
    outboxLimits.readCheckpoint(in);
  }

  @Override
  public long checkpointBytes() {
    long entries =
        store.size() + parts.timers.size() + parts.parkedMessages.size() + parts.outgoing.size();
    // A growing buffer can be twice as large as its content.
    return CHECKPOINT_ENTRY_BYTES * entries + 2 * (parts.keys.bytes() + parts.lists.bytes());
  }

  /** Returns a value that changes with the type's version or schema, which invalidates the replica's checkpoint. Such a release must replay the log to find the state machines that it cannot read (M15). */
  @Override
  public String checkpointSchema() {
    return version() + "/" + logic.settings().keyHashBits() + "/" + logic.schemaFingerprint();
  }
}
