package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.messaging.MessageReceiver;
import io.tidemark.machine.internal.core.messaging.ParkedMessages;
import io.tidemark.machine.internal.core.messaging.ReceivedMessage;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts;
import io.tidemark.machine.internal.core.timers.TimerCrashGuard;
import io.tidemark.machine.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;

/**
 * Runs, on a partition's leader, the commands that come from due timers or from other state
 * machines rather than from clients.
 *
 * <p>No client is waiting to be told about a failure, so a command that fails is parked: it is kept
 * in the log and retried. Commands run under the {@link TimerCrashGuard}, which lets an operator
 * identify and pause one that crashes the JVM.
 */
final class TimerAndMessageRunner<S> implements TimerScheduler.Runner, MessageReceiver.Runner {
  /** The operations of {@code CommandExecutor} that this class needs. */
  interface Leader<S> {
    /** Returns the state including uncommitted events, or null if the caller must retry later. If the state machine is passivated, this method starts to load it. */
    @Nullable MachineState<S> newest(String id);

    /**
     * Runs a command, appends its effects and returns the serialized reply.
     *
     * @param fired the tombstone of the timer that triggered the command, or null
     * @param received the message that carried the command, or null
     * @param key the state machine's ID combined with the command's idempotency key, or null
     */
    ByteBuffer run(
        MachineState<S> tip,
        Payload command,
        @Nullable TimerRecord fired, @Nullable
        ReceivedMessage received,
        @Nullable ByteBuffer key);

    void appendTimer(TimerRecord change);

    void appendMessage(String from, MachineLogic.Message message);
  }

  private final MachineHostComponents<S> parts;
  private final Leader<S> leader;
  private final DeletedMachineEraser<S> eraser;
  private final ReplicatedStateLog log;
  private final ParkedMessages parked;

  TimerAndMessageRunner(
      MachineHostComponents<S> parts,
      Leader<S> leader,
      DeletedMachineEraser<S> eraser,
      ReplicatedStateLog log) {
    this.eraser = eraser;
    this.parts = parts;
    this.leader = leader;
    this.log = log;
    this.parked = parts.parkedMessages;
  }

  @Override
  public ExternalCallAttempts attempts() {
    return parts.attempts;
  }

  @Override
  public boolean mayFire() {
    ReplicatedStateContext host = parts.host;
    // A restore pauses timers, except those of locks: locks whose holders ran in the original
    // cluster must expire even before the restore is finished.
    boolean isPaused =
        host.pausesSideEffects()
            && !TopicName.LOCKS.equals(TopicName.MACHINES + parts.logic.name());
    return host.diskFull() == null && !isPaused && !log.isBusy();
  }

  @Override
  public boolean prepare(TimerRecord timer) {
    return prepare(timer.id(), timer.timer().key());
  }

  @Override
  public boolean prepare(String id) {
    return prepare(id, ParkedMessages.NAME);
  }

  /** Returns whether the state machine is in memory, and otherwise starts to load it. Work that an operator has paused counts as ready, because it fails without needing the state. */
  private boolean prepare(String id, String key) {
    return parts.guard.isPaused(nameOf(id, key)) || leader.newest(id) != null;
  }

  @Override
  public boolean afterLoad(TimerRecord timer, Runnable then) {
    return afterLoad(timer.id(), then);
  }

  @Override
  public boolean afterLoad(String id, Runnable then) {
    return parts.store.load(id, then);
  }

  /** Runs a due timer's command. The timer's tombstone commits atomically with the command's events, so the timer takes effect once. */
  @Override
  public void fire(TimerRecord timer) {
    String key = timer.timer().key();
    if (ParkedMessages.isKey(key)) {
      ReceivedMessage message = ParkedMessages.read(timer);
      run(timer.id(), key, message.envelope().payload(), timer.cancellation(), message);
      parked.removeFirst(timer.id(), key, log);
    } else if (key.equals(MachineHostComponents.ERASE_TIMER)) {
      parts.guard.requireAllowed(nameOf(timer.id(), key));
      eraser.finish(requireLoaded(timer.id()), timer, leader::appendTimer);
    } else {
      run(timer.id(), key, timer.requireCommand(), timer.cancellation(), null);
    }
  }

  @Override
  public void cannotAttempt(MachineFailure failure) {
    parts.handoff.seek(failure);
  }

  @Override
  public boolean isBehind(String id, String key) {
    return parked.isBehind(id, key);
  }

  @Override
  public void messageDiscarded(TimerRecord timer) {
    parked.removeFirst(timer.id(), timer.timer().key(), log);
    ReceivedMessage message = ParkedMessages.read(timer);
    if (message.envelope().role() == MessageEnvelope.Role.REQUEST) {
      leader.appendMessage(timer.id(), message.answer(parts.logic.name(), discarded("message")));
    } else if (message.envelope().role() == MessageEnvelope.Role.RESULT) {
      ResultCommand result = ResultCommand.of(message.envelope().payload());
      if (!result.isFailure()) {
        var failure =
            new ResultCommand(
                result.asker(),
                result.source(),
                result.request(),
                discarded("result of the message"));
        leader.appendTimer(
            TimerRecord.ofFailure(timer.id(), failure, log.nextOffset(), parts.clusterTime.read()));
      }
    }
  }

  /** Returns the failure reply that tells a state machine that an operator has discarded its message, or that message's result. */
  private static Payload discarded(String what) {
    return ResultCommand.replyOf(
        StoredFailure.ofDiscardedMessage("an operator discarded the " + what));
  }

  @Override
  public void accept(ReceivedMessage message) {
    if (message.isStray(parts.host.partition().topicId())) {
      return;
    }
    if (parked.holdsUp(message) || !tryToRun(message)) {
      parts.outgoing.requireOverdraft(parked.size(), "parked");
      parked.park(message, leader::appendTimer, log);
    }
  }

  /** Runs a received message as a command, and returns whether it has succeeded. */
  private boolean tryToRun(ReceivedMessage message) {
    MessageEnvelope envelope = message.envelope();
    try {
      run(envelope.to(), ParkedMessages.NAME, envelope.payload(), null, message);
      return true;
    } catch (MachineFailure e) {
      // The caller parks the message as a timer, whose immediate retry reports the failure.
      return false;
    }
  }

  /** Runs a command under the crash guard. If the command fails because this release cannot read it or the state, the leader also looks for a replica that can. */
  private void run(
      String id, String key, Payload command, @Nullable TimerRecord fired, @Nullable ReceivedMessage message) {
    String name = nameOf(id, key);
    parts.guard.requireAllowed(name);
    try {
      parts.guard.run(name, () -> leader.run(requireLoaded(id), command, fired, message, null));
    } catch (MachineFailure e) {
      parts.countFailedCommand();
      parts.handoff.seek(e);
      throw e;
    }
  }

  /** Returns the name under which an operator can pause the work. All messages to one state machine share a name. */
  private String nameOf(String id, String key) {
    String shown = ParkedMessages.isKey(key) ? ParkedMessages.NAME : key;
    return TimerCrashGuard.nameOf(parts.logic.name(), id, shown);
  }

/** Returns the latest state of a state machine that the caller has just found to be in memory. */
private MachineState<S> requireLoaded(String machineId) {
MachineState<S> machine = leader.newest(machineId);
if (machine == null) { throw new IllegalStateException("a state machine must be loaded before its timer or message runs"); }
return machine;
}
}
