package io.tidemark.machines.internal.core;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import io.tidemark.machines.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of due timers on a partition's leader.
 *
 * <p>No client is waiting to be told about a failure, so a timer whose command fails is parked: it
 * is kept in the log and retried. Commands run under the {@link TimerCrashGuard}, which lets an
 * operator identify and pause one that crashes the JVM.
 */
final class TimerRunner<S> implements TimerScheduler.Runner {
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
     * @param idempotencyKey the state machine's ID combined with the command's idempotency key, or
     *     null
     */
    ByteBuffer runCommand(
        MachineState<S> machine,
        Payload command,
        @Nullable TimerRecord firedTombstone,
        @Nullable ByteBuffer idempotencyKey);

    void appendTimer(TimerRecord change);
  }

  private final MachineHostComponents<S> parts;
  private final Leader<S> leader;
  private final DeletedMachineEraser<S> eraser;
  private final ReplicatedStateLog log;

  TimerRunner(
      MachineHostComponents<S> parts,
      Leader<S> leader,
      DeletedMachineEraser<S> eraser,
      ReplicatedStateLog log) {
    this.eraser = eraser;
    this.parts = parts;
    this.leader = leader;
    this.log = log;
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

  /**
   * Returns whether the state machine is in memory, and otherwise starts to load it. A timer that
   * an operator has paused counts as ready, because it fails without needing the state.
   */
  @Override
  public boolean ensureLoaded(TimerRecord timer) {
    return parts.crashGuard.isPaused(crashGuardNameOf(timer))
        || leader.findLatestOrLoad(timer.machineId()) != null;
  }

  @Override
  public boolean runAfterLoad(TimerRecord timer, Runnable callback) {
    return parts.store.load(timer.machineId(), callback);
  }

  /**
   * Runs a due timer's command. The timer's tombstone commits atomically with the command's events,
   * so the timer takes effect once.
   */
  @Override
  public void fire(TimerRecord timer) {
    String name = crashGuardNameOf(timer);
    parts.crashGuard.requireNotPaused(name);
    if (timer.timer().key().equals(MachineHostComponents.ERASE_TIMER_KEY)) {
      eraser.handleEraseTimer(requireLoaded(timer.machineId()), timer, leader::appendTimer);
      return;
    }
    try {
      parts.crashGuard.run(name, () -> runCommand(timer));
    } catch (MachineFailure e) {
      parts.countFailedCommand();
      // This release may be unable to read the command or the state, but another replica's may.
      parts.handoff.seekCapableReplica(e);
      throw e;
    }
  }

  private void runCommand(TimerRecord timer) {
    leader.runCommand(
        requireLoaded(timer.machineId()),
        timer.requireCommand(),
        timer.tombstone(),
        /* idempotencyKey= */ null);
  }

  /** Returns the name under which an operator can pause the timer. */
  private String crashGuardNameOf(TimerRecord timer) {
    return TimerCrashGuard.nameOf(parts.logic.name(), timer.machineId(), timer.timer().key());
  }

  /** Returns the latest state of a state machine that the caller has just found to be in memory. */
  private MachineState<S> requireLoaded(String machineId) {
    MachineState<S> machine = leader.findLatestOrLoad(machineId);
    if (machine == null) {
      throw new IllegalStateException("a state machine must be loaded before its timer runs");
    }
    return machine;
  }
}
