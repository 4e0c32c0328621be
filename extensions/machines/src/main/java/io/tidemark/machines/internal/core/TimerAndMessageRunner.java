package io.tidemark.machines.internal.core;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.messaging.MessageReceiver;
import io.tidemark.machines.internal.core.messaging.ParkedMessages;
import io.tidemark.machines.internal.core.messaging.ReceivedMessage;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import io.tidemark.machines.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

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
    /**
     * Returns the state including uncommitted events, or null if the caller must retry later. If
     * the state machine is passivated, this method starts to load it.
     */
    @Nullable MachineState<S> findLatestOrLoad(String machineId);

    /**
     * Runs a command, appends its effects and returns the serialized reply.
     *
     * @param firedTombstone the tombstone of the timer that triggered the command, or null
     * @param received the message that carried the command, or null
     * @param idempotencyKey the state machine's ID combined with the command's idempotency key, or
     *     null
     */
    ByteBuffer runCommand(
        MachineState<S> machine,
        Payload command,
        @Nullable TimerRecord firedTombstone,
        @Nullable ReceivedMessage received,
        @Nullable ByteBuffer idempotencyKey);

    void appendTimer(TimerRecord change);

    void appendMessage(String senderId, MachineLogic.Message message);
  }

  private final MachineHostComponents<S> parts;
  private final Leader<S> leader;
  private final DeletedMachineEraser<S> eraser;
  private final ReplicatedStateLog log;
  private final ParkedMessages parkedMessages;

  TimerAndMessageRunner(
      MachineHostComponents<S> parts,
      Leader<S> leader,
      DeletedMachineEraser<S> eraser,
      ReplicatedStateLog log) {
    this.eraser = eraser;
    this.parts = parts;
    this.leader = leader;
    this.log = log;
    this.parkedMessages = parts.parkedMessages;
  }

  @Override
  public ExternalCallAttempts attempts() {
    return parts.attempts;
  }

  @Override
  public boolean mayFire() {
    ReplicatedStateContext context = parts.context;
    // A restore pauses timers, except those of locks: locks whose holders ran in the original
    // cluster must expire even before the restore is finished.
    boolean isPaused =
        context.pausesSideEffects()
            && !TopicName.LOCKS.equals(TopicName.MACHINES + parts.logic.name());
    return context.diskFullReason() == null && !isPaused && !log.isBacklogged();
  }

  @Override
  public boolean ensureLoaded(TimerRecord timer) {
    return ensureLoaded(timer.machineId(), timer.timer().key());
  }

  @Override
  public boolean ensureLoaded(String machineId) {
    return ensureLoaded(machineId, ParkedMessages.TIMER_KEY_PREFIX);
  }

  /**
   * Returns whether the state machine is in memory, and otherwise starts to load it. Work that an
   * operator has paused counts as ready, because it fails without needing the state.
   */
  private boolean ensureLoaded(String machineId, String timerKey) {
    return parts.crashGuard.isPaused(crashGuardNameOf(machineId, timerKey))
        || leader.findLatestOrLoad(machineId) != null;
  }

  @Override
  public boolean runAfterLoad(TimerRecord timer, Runnable callback) {
    return runAfterLoad(timer.machineId(), callback);
  }

  @Override
  public boolean runAfterLoad(String machineId, Runnable callback) {
    return parts.store.load(machineId, callback);
  }

  /**
   * Runs a due timer's command. The timer's tombstone commits atomically with the command's events,
   * so the timer takes effect once.
   */
  @Override
  public void fire(TimerRecord timer) {
    String timerKey = timer.timer().key();
    if (ParkedMessages.isMessageKey(timerKey)) {
      ReceivedMessage message = ParkedMessages.read(timer);
      run(
          timer.machineId(),
          timerKey,
          message.envelope().payload(),
          timer.tombstoneAfterFiring(),
          message);
      parkedMessages.removeFirst(timer.machineId(), timerKey, log);
    } else if (timerKey.equals(MachineHostComponents.ERASE_TIMER_KEY)) {
      parts.crashGuard.requireNotPaused(crashGuardNameOf(timer.machineId(), timerKey));
      eraser.handleEraseTimer(requireLoaded(timer.machineId()), timer, leader::appendTimer);
    } else {
      run(timer.machineId(), timerKey, timer.requireCommand(), timer.tombstoneAfterFiring(), null);
    }
  }

  @Override
  public void reportUnableToRun(MachineFailure failure) {
    parts.handoff.seekCapableReplica(failure);
  }

  @Override
  public boolean isBehindEarlierMessage(String machineId, String timerKey) {
    return parkedMessages.isBehindEarlierMessage(machineId, timerKey);
  }

  @Override
  public void handleMessageDiscarded(TimerRecord timer) {
    parkedMessages.removeFirst(timer.machineId(), timer.timer().key(), log);
    ReceivedMessage message = ParkedMessages.read(timer);
    if (message.envelope().role() == MessageEnvelope.Role.REQUEST) {
      leader.appendMessage(
          timer.machineId(),
          message.newResponse(parts.logic.name(), encodeDiscardFailure("message")));
    } else if (message.envelope().role() == MessageEnvelope.Role.RESULT) {
      ResultCommand result = ResultCommand.decode(message.envelope().payload());
      if (!result.isFailure()) {
        var failure =
            new ResultCommand(
                result.requesterTopicHash(),
                result.responderType(),
                result.request(),
                encodeDiscardFailure("result of the message"));
        leader.appendTimer(
            TimerRecord.ofFailure(
                timer.machineId(), failure, log.nextOffset(), parts.clusterTime.nowMs()));
      }
    }
  }

  /**
   * Returns the failure reply that tells a state machine that an operator has discarded its
   * message, or that message's result.
   */
  private static Payload encodeDiscardFailure(String description) {
    return ResultCommand.encodeFailure(
        StoredFailure.ofDiscardedMessage("an operator discarded the " + description));
  }

  @Override
  public void accept(ReceivedMessage message) {
    if (message.isReplyToRemovedType(parts.context.partition().topicId())) {
      return;
    }
    if (parkedMessages.hasParkedPredecessor(message) || !tryToRun(message)) {
      parts.outgoingMessages.requireBelowHardMemoryLimit(parkedMessages.size(), "parked");
      parkedMessages.park(message, leader::appendTimer, log);
    }
  }

  /** Runs a received message as a command, and returns whether it has succeeded. */
  private boolean tryToRun(ReceivedMessage message) {
    MessageEnvelope envelope = message.envelope();
    try {
      run(
          envelope.receiverId(),
          ParkedMessages.TIMER_KEY_PREFIX,
          envelope.payload(),
          null,
          message);
      return true;
    } catch (MachineFailure e) {
      // The caller parks the message as a timer, whose immediate retry reports the failure.
      return false;
    }
  }

  /**
   * Runs a command under the crash guard. If the command fails because this release cannot read it
   * or the state, the leader also looks for a replica that can.
   */
  private void run(
      String machineId,
      String timerKey,
      Payload command,
      @Nullable TimerRecord firedTombstone,
      @Nullable ReceivedMessage message) {
    String name = crashGuardNameOf(machineId, timerKey);
    parts.crashGuard.requireNotPaused(name);
    try {
      parts.crashGuard.run(
          name,
          () ->
              leader.runCommand(requireLoaded(machineId), command, firedTombstone, message, null));
    } catch (MachineFailure e) {
      parts.countFailedCommand();
      parts.handoff.seekCapableReplica(e);
      throw e;
    }
  }

  /**
   * Returns the name under which an operator can pause the work. All messages to one state machine
   * share a name.
   */
  private String crashGuardNameOf(String machineId, String timerKey) {
    String displayKey =
        ParkedMessages.isMessageKey(timerKey) ? ParkedMessages.TIMER_KEY_PREFIX : timerKey;
    return TimerCrashGuard.nameOf(parts.logic.name(), machineId, displayKey);
  }

  /** Returns the latest state of a state machine that the caller has just found to be in memory. */
  private MachineState<S> requireLoaded(String machineId) {
    MachineState<S> machine = leader.findLatestOrLoad(machineId);
    if (machine == null) {
      throw new IllegalStateException(
          "a state machine must be loaded before its timer or message runs");
    }
    return machine;
  }
}
