package io.tidemark.machine.internal.core;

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
 * The machines of one type on one replica. It replicates events, not commands: only the leader runs
 * command handlers.
 *
 * @param <S> type of the state
 */
public final class MachineHost<S> implements ReplicatedState {

  private static final int CHECKPOINT_ENTRY_BYTES = 48;

  public final MachineHostComponents<S> parts;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext host;
  private final MachineStore<S> store;
  private final MachineOutboxCompactionLimits holds;

  /** Null unless it leads. */
  private CommandExecutor<S> steps;

  private long earlierSnapshots;

  /**
   * @param salt secret, so that nobody can choose IDs that collide in the index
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
    this.holds = new MachineOutboxCompactionLimits(host);
  }

  @Override
  @SuppressWarnings("unchecked")
  public void apply(Record record, Object attachment) {
    if (MachineWriter.SUPERSEDED.equals(attachment)) {
      return;
    }
    char kind = MachineRecords.kindOf(record.key());
    if (attachment != null) {
      store.set((MachineState<S>) attachment);
      steps.writer.committed((MachineState<S>) attachment);
    } else if (kind == EmptyStateHistory.KIND) {
      store.empty.apply(record);
    } else if (kind == 0) {
      store.apply(record);
    } else if (kind == TimerRecord.KIND) {
      TimerIndexEntry ended = parts.timers.apply(record);
      if (steps != null) {
        steps.due.committed(record, ended);
      }
    } else if (kind == PendingMessages.KIND && steps != null) {
      steps.sender.committed(record);
    } else if (kind == PendingMessages.KIND) {
      parts.outgoing.apply(record);
    } else if (kind == AcceptedMessageIds.KIND) {
      parts.marks.apply(record);
    } else if (kind == ParkedMessages.KIND) {
      parts.parkedMessages.apply(record);
    } else if (kind == ListRecord.KIND) {
      parts.lists.apply(record);
    } else if (kind == MachineOutboxCompactionLimits.KIND) {
      holds.apply(record);
    } else if (kind == IdempotencyKeyRecord.KIND) {
      parts.keys.apply(record);
    } else if (kind == MonotonicClusterTime.KIND) {
      parts.stopwatch.apply(record);
    } else {
      throw NewerFormatException.ofKind("record of a machine", kind);
    }
  }

  @Override
  public void afterApply() {
    store.afterApply();
    if (steps != null) {
      steps.afterApply();
    }
  }

  @Override
  public void lead(ReplicatedStateLog log) {
    store.setLeading(true);
    store.empty.lead(log, host.maxBytes() - CommandExecutor.RESERVE_BYTES);
    parts.stopwatch.setLeading(true);
    steps = new CommandExecutor<>(parts, log);
    parts.succession.lead(
        id -> Optional.ofNullable(steps.newest(id)).ifPresent(steps.writer::repair));
    parts.lists.lead(log, steps::newest);
    holds.lead(log);
  }

  @Override
  public void stepDown() {
    parts.fullest.stepDown();
    earlierSnapshots += steps.writer.snapshots();
    steps.close();
    steps = null;
    parts.parkedMessages.stepDown();
    store.setLeading(false);
    parts.succession.stepDown();
    parts.stopwatch.setLeading(false);
    parts.keys.stepDown();
    parts.lists.stepDown();
    holds.stepDown();
  }

  private MachineCall decode(ByteBuffer bytes) {
    try {
      return MachineCall.decode(bytes);
    } catch (IllegalArgumentException e) {
      throw new MachineFailure(ErrorCode.INVALID_REQUEST, e.getMessage());
    }
  }

  @Override
  public ByteBuffer command(ByteBuffer bytes) {
    try {
      MachineCall call = decode(bytes);
      if (call.operation() == MachineOperation.OUTBOX) {
        return holds.run(call);
      } else if (call.operation() == MachineOperation.DISCARD_MESSAGES) {
        return steps.discardMessagesTo(call.key());
      } else if (call.operation() == MachineOperation.OPERATOR_COMMAND) {
        Payload json = call.message();
        call =
            new MachineCall(
                call.id(),
                call.key(),
                MachineFailure.guarded(() -> logic.readOperatorCommand(json)));
      } else if (call.operation() != MachineOperation.HANDLE) {
        return steps.due.change(call);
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
      MachineState<S> tip = parts.succession.holds(call) ? null : steps.newest(call.id());
      return tip == null ? null : steps.run(tip, call.message(), null, null, key);
    } catch (MachineFailure e) {
      if (parts.succession.seek(e)) {
        return null;
      }
      parts.commands++;
      parts.failedCommands++;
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
        steps.newest(call.id());
      }
    } catch (MachineFailure e) {
      // The command fails when it is its turn.
    }
  }

  @Override
  public void query(ByteBuffer bytes, Consumer<ByteBuffer> answer) {
    ByteBuffer reply;
    try {
      MachineCall call = decode(bytes);
      boolean inspects = call.operation() == MachineOperation.INSPECT && steps != null;
      if (call.operation() == MachineOperation.LIST) {
        answer.accept(parts.lists.page(call));
        return;
      } else if (call.operation() == MachineOperation.FIND_PARKED && steps != null) {
        steps.inspections.findParked(call, answer);
        return;
      } else if (call.operation() == MachineOperation.DESCRIBE && steps != null) {
        answer.accept(
            MachineReply.of(MachineFailure.guarded(() -> MachineTypeDescription.encode(logic))));
        return;
      } else if (call.operation() != MachineOperation.HANDLE && !inspects) {
        answer.accept(steps == null ? null : steps.due.list(call));
        return;
      }
      MachineState<S> tip = parts.findCommitted(call.id());
      if (tip == null) {
        if (!store.load(call.id(), () -> host.runQuery(answer, it -> query(bytes, it)))) {
          answer.accept(null);
        }
        return;
      } else if (inspects) {
        steps.inspections.start(tip, call, answer);
        return;
      }
      reply = answer(tip, call.message());
    } catch (MachineFailure e) {
      // A follower may have older code than the leader, or lack the machine's state.
      reply = steps == null || parts.succession.seek(e) ? null : e.reply();
    }
    answer.accept(reply);
  }

  private ByteBuffer answer(MachineState<S> tip, Payload query) {
    ByteBuffer reply =
        MachineReply.of(store.handle(tip, query, it -> logic.query(it.state(), query)));
    MachineFailure.requireFits(reply.remaining(), host.maxBytes(), "its answer");
    return reply;
  }

  @Override
  public void delivered(ByteBuffer delivery, Consumer<SessionResponse> answer) {
    steps.receiver.delivered(delivery, answer);
  }

  @Override
  public void askedByPeer(ByteBuffer question, Consumer<ByteBuffer> answer) {
    if (FormerLeaderAttempts.isQuestion(question)) {
      // A replica that still takes itself for the leader may start further attempts.
      answer.accept(
          steps == null ? parts.timers.formerAttempts.answer(question, host.maxBytes()) : null);
    } else {
      parts.succession.asked(question, answer);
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
    parts.succession.timePassed();
    parts.lists.timePassed();
    if (steps != null) {
      steps.timePassed();
    }
  }

  @Override
  public boolean isDueSoon() {
    return steps != null && (steps.due.isDueSoon() || steps.sender.isDueSoon());
  }

  @Override
  public void epochAt(int leaderEpoch, long offset) {
    holds.epochAt(leaderEpoch, offset);
  }

  @Override
  public long compactionLimit(long applied) {
    return holds.compactionLimit(applied);
  }

  /** The committed IDs of a list, for simulations; null unless it is filled. */
  public List<String> listed(String list) {
    return parts.lists.all(list);
  }

  /** The listed parked work, for simulations. It is empty unless this replica leads. */
  public List<ParkedWorkEntry> parkedWork() {
    return steps == null ? List.of() : steps.due.parked.entries();
  }

  /** Virtual time may jump this far. It is −1 unless this replica leads. */
  public long msToNextTimer() {
    return steps == null ? -1 : steps.due.msToNext();
  }

  @Override
  public boolean mayRunExternalCalls() {
    // An idle leader counts too, because it can start an attempt before the next heartbeat.
    return steps == null ? !parts.timers.formerAttempts.isEmpty() : parts.attempts.isInUse();
  }

  @Override
  public boolean isHealthy() {
    return parts.succession.isFitToLead() && (steps != null || !store.hasUnchecked());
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
        steps == null ? null : steps.due.parked.oldest(),
        steps == null ? List.of() : steps.due.parked.causes(),
        parts.commands,
        parts.failedCommands,
        earlierSnapshots + (steps == null ? 0 : steps.writer.snapshots()),
        store.divergences(),
        host.isCaughtUp() ? parts.problems.unavailable() : 0,
        parts.problems.shown(),
        steps == null
            ? new MessagesStatus(parts.outgoing.size(), parts.parkedMessages.size(), 0, Map.of())
            : steps.sender.status(parts.parkedMessages.size()),
        parts.timers.calls.status(parts.stopwatch.read()));
  }

  @Override
  public void writeCheckpoint(CheckpointWriter out) {
    store.writeCheckpoint(out);
    parts.stopwatch.writeCheckpoint(out);
    parts.timers.writeCheckpoint(out);
    parts.parkedMessages.writeCheckpoint(out);
    parts.outgoing.writeCheckpoint(out);
    parts.marks.writeCheckpoint(out);
    parts.keys.writeCheckpoint(out);
    parts.lists.writeCheckpoint(out);
    holds.writeCheckpoint(out);
  }

  @Override
  public void readCheckpoint(CheckpointReader in) {
    store.readCheckpoint(in);
    parts.stopwatch.readCheckpoint(in);
    parts.timers.readCheckpoint(in);
    parts.parkedMessages.readCheckpoint(in);
    parts.outgoing.readCheckpoint(in);
    parts.marks.readCheckpoint(in);
    parts.keys.readCheckpoint(in);
    parts.lists.readCheckpoint(in);
    holds.readCheckpoint(in);
  }

  @Override
  public long checkpointBytes() {
    long entries =
        store.size() + parts.timers.size() + parts.parkedMessages.size() + parts.outgoing.size();
    // A growing buffer can be twice as large as its content.
    return CHECKPOINT_ENTRY_BYTES * entries + 2 * (parts.keys.bytes() + parts.lists.bytes());
  }

  /** Other code must replay the log, to find the state machines that it cannot read (M15). */
  @Override
  public String checkpointSchema() {
    return version() + "/" + logic.settings().keyHashBits() + "/" + logic.schemaFingerprint();
  }
}
