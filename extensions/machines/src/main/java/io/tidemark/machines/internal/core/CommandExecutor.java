package io.tidemark.machines.internal.core;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.DeletedMachineEraser.Deletion;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.state.MachineStore;
import io.tidemark.machines.internal.core.state.MachineWriter;
import io.tidemark.machines.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs state machine commands on a partition's leader. It calls the application's handlers, checks
 * size and memory limits, and appends the resulting events and timers as records that commit
 * atomically. An instance lives for one leader epoch, and owns the components that only a leader
 * needs, such as the one that fires timers.
 *
 * <p>Invariant: a command's handlers all run before its first record is appended, so a command that
 * fails has changed nothing (M14).
 */
public final class CommandExecutor<S> implements TimerRunner.Leader<S> {
  /** Space reserved after a command's events for a tombstone or the first record of a snapshot. */
  public static final int RESERVED_BYTES = 4 << 10;

  /** The key prefix of the runtime's own timers, which the application's timers must not use. */
  private static final String RESERVED_KEY_PREFIX = "tidemark.";

  final MachineWriter<S> writer;
  final TimerScheduler scheduler;
  private final MachineHostComponents<S> parts;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final MachineStore<S> store;
  private final ReplicatedStateLog log;
  private final TimerRunner<S> runner;
  private final DeletedMachineEraser<S> eraser;
  private final long firstRevision;

  CommandExecutor(MachineHostComponents<S> parts, ReplicatedStateLog log) {
    this.parts = parts;
    this.logic = parts.logic;
    this.context = parts.context;
    this.store = parts.store;
    this.log = log;
    this.firstRevision = context.hosting().firstRevision();
    this.writer = new MachineWriter<>(logic, context, log, parts.problems);
    this.eraser = new DeletedMachineEraser<>(parts, writer, log);
    this.runner = new TimerRunner<>(parts, this, eraser, log);
    this.scheduler = new TimerScheduler(context, log, parts.clusterTime, parts.timers, runner);
  }

  @Override
  public @Nullable MachineState<S> findLatestOrLoad(String machineId) {
    MachineState<S> machine = writer.findUncommitted(machineId);
    if (machine != null && store.isMutated(machine)) {
      // A handler has mutated this state. It can be reloaded once its records are committed.
      return null;
    }
    if (machine == null) {
      machine = parts.findCommitted(machineId);
    }
    if (machine == null) {
      store.load(machineId, null);
    }
    return machine;
  }

  @Override
  public ByteBuffer runCommand(
      MachineState<S> machine,
      Payload command,
      @Nullable TimerRecord firedTombstone,
      @Nullable ByteBuffer idempotencyKey) {
    CommandEffects<S> effects = store.runHandlers(machine, command, it -> runHandlers(it, command));
    List<TimerRecord> timerChanges = effects.timers();
    if (firedTombstone != null) {
      timerChanges.add(0, firedTombstone);
    }
    long bytes = estimateBytes(machine.id(), effects, idempotencyKey);
    MachineFailure.requireFits(
        bytes, context.maxBytes() - RESERVED_BYTES, "its effects and its reply");
    // Limits apply to clients first. Timers must keep running when memory is full, because that is
    // how their memory is freed.
    requireIndexMemory(machine, effects, /* isFromClient= */ firedTombstone == null);
    // Allow a deletion even if memory is full, since it frees more than its idempotency key takes.
    if (idempotencyKey != null && !(effects.deletesMachine() && machine.offset() >= 0)) {
      parts.keys.requireMemory();
    }
    if (!timerChanges.isEmpty()) {
      scheduler.requireMemory(timerChanges);
    }
    MachineState<S> after = appendEffects(machine, effects);
    parts.fullestMachine.updateUsage(machine.id(), after.requireState());
    long remainingBytes = context.maxBytes() - RESERVED_BYTES - bytes;
    if (idempotencyKey != null) {
      remainingBytes =
          parts.keys.append(idempotencyKey, command, effects.reply(), remainingBytes, log);
    }
    if (effects.deletesMachine()) {
      eraser.appendTombstone(machine.id());
    } else if (effects.deletion() == Deletion.LATER) {
      writer.abandonSnapshot(machine.id());
    } else if (!effects.transitions().isEmpty()) {
      writer.snapshotIfDue(after, remainingBytes);
    }
    parts.countCommand();
    return effects.reply();
  }

  /**
   * Fails the command if there is no memory to index a state machine that it creates or, for a
   * client's command, for the list entries that it adds.
   */
  private void requireIndexMemory(
      MachineState<S> machine, CommandEffects<S> effects, boolean isFromClient) {
    boolean isNew =
        machine.offset() < 0 && !effects.transitions().isEmpty() && !effects.deletesMachine();
    if (isNew) {
      store.requireIndexMemory(isFromClient);
    }
    if (isFromClient) {
      parts.lists.requireMemory(effects.listChanges());
    }
  }

  /** Everything that a command's handlers have produced, before any of it is appended. */
  private record CommandEffects<S>(
      List<MachineState.Transition<S>> transitions,
      Deletion deletion,
      List<ListRecord> listChanges,
      List<TimerRecord> timers,
      ByteBuffer reply) {
    /** Returns whether a tombstone for the state machine must follow the command's events. */
    boolean deletesMachine() {
      return deletion == Deletion.NOW;
    }
  }

  /**
   * Runs the handlers without appending anything. The new state is computed from the serialized
   * events, exactly as the followers will compute it.
   */
  private CommandEffects<S> runHandlers(MachineState<S> machine, Payload command) {
    MachineLogic.Context commandContext =
        new MachineLogic.Context(
            machine.id(),
            firstRevision + log.nextRevision(),
            log.timestamp(),
            Math.min(log.committedVersion(), logic.settings().version()));
    MachineLogic.Decision<S> decision =
        logic.decide(machine.requireState(), command, commandContext);
    List<MachineState.Transition<S>> transitions = new ArrayList<>(decision.events().size());
    MachineState<S> after = machine;
    for (Payload event : decision.events()) {
      S nextState = logic.apply(after.requireState(), event);
      MachineState.Transition<S> transition =
          after.transitionTo(log.nextOffset() + transitions.size(), event, nextState);
      transitions.add(transition);
      after = transition.after();
    }
    List<TimerRecord> timerChanges = new ArrayList<>();
    for (MachineLogic.Timer timer : decision.timers()) {
      if (MachineCall.validateKeyPart("key of a timer", timer.key())
          .startsWith(RESERVED_KEY_PREFIX)) {
        throw new IllegalArgumentException(
            "the key '%.50s' of a timer must not begin with '%s'"
                .formatted(timer.key(), RESERVED_KEY_PREFIX));
      }
      timerChanges.add(new TimerRecord(machine.id(), timer, parts.clusterTime.nowMs()));
    }
    Deletion deletion =
        transitions.isEmpty() ? Deletion.NONE : eraser.planDeletion(after, timerChanges);
    ByteBuffer reply = MachineReply.encodeSuccess(decision.reply().apply(after.requireState()));
    List<ListRecord> listChanges = List.of();
    if (!transitions.isEmpty()) {
      listChanges = parts.lists.computeChanges(machine, after);
      store.requireUnmodified(after);
    }
    return new CommandEffects<>(transitions, deletion, listChanges, timerChanges, reply);
  }

  /** Returns an upper bound for the records' size, assuming 3 bytes of UTF-8 per character. */
  private long estimateBytes(
      String machineId, CommandEffects<S> effects, @Nullable ByteBuffer idempotencyKey) {
    long overheadPerRecord = MachineRecords.RECORD_OVERHEAD_BYTES + 3L * machineId.length();
    long bytes = effects.reply().remaining();
    if (idempotencyKey != null) {
      // The idempotency key's record holds a second copy of the reply.
      bytes += overheadPerRecord + idempotencyKey.remaining() + effects.reply().remaining();
    }
    for (MachineState.Transition<S> transition : effects.transitions()) {
      Payload event = transition.event();
      bytes += overheadPerRecord + 3L * event.type().length() + event.bytes().remaining();
    }
    for (TimerRecord timer : effects.timers()) {
      bytes += timer.sizeInBytes();
    }
    for (int i = 0; i < effects.listChanges().size(); i++) {
      bytes += overheadPerRecord + 3L * effects.listChanges().get(i).listName().length();
    }
    return bytes;
  }

  /**
   * Appends a command's events, timer changes and list changes, and returns the resulting state.
   */
  private MachineState<S> appendEffects(MachineState<S> before, CommandEffects<S> effects) {
    MachineState<S> machine = before;
    for (MachineState.Transition<S> transition : effects.transitions()) {
      machine = writer.appendEvent(machine, transition);
    }
    effects.timers().forEach(scheduler::append);
    parts.lists.append(effects.listChanges());
    return machine;
  }

  @Override
  public void appendTimer(TimerRecord change) {
    scheduler.append(change);
  }

  /**
   * Runs the leader's periodic work: it expires idempotency keys and fires due timers. Both pause
   * while too much of the log is uncommitted.
   */
  void handleTimePassed() {
    if (log.isBacklogged()) {
      return;
    }
    parts.keys.removeExpired(log);
    if (runner.mayFire()) {
      scheduler.handleTimePassed();
      long dueMs = Math.min(scheduler.nextDelayEndMs(), parts.keys.nextExpiryMs());
      parts.clusterTime.logReadingIfDue(dueMs, log);
    }
  }

  /** Stops the leader's snapshots and timers when the leader epoch ends. */
  void close() {
    writer.close();
    scheduler.close();
  }
}
