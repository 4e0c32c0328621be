package io.tidemark.machines.internal.core;

import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.idempotency.IdempotencyKeys;
import io.tidemark.machines.internal.core.lists.MachineLists;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.state.FullestMachineTracker;
import io.tidemark.machines.internal.core.state.LeadershipHandoff;
import io.tidemark.machines.internal.core.state.MachineProblems;
import io.tidemark.machines.internal.core.state.MachineStore;
import io.tidemark.machines.internal.core.timers.MachineTimers;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Creates and holds the components that every replica of a state machine partition needs, whether
 * it leads or follows, such as the committed states and the indexes of timers and idempotency keys.
 * These components survive leadership changes. Classes that exist only on a leader, such as {@code
 * CommandExecutor}, are created anew in each leader epoch and reach the components through this
 * object.
 */
public final class MachineHostComponents<S> {
  /** The key of the timer that erases a state machine whose deletion had to wait. */
  static final String ERASE_TIMER_KEY = "tidemark.erase";

  public final MachineLogic<S> logic;
  public final ReplicatedStateContext context;
  final MachineProblems problems;
  public final MachineStore<S> store;
  final LeadershipHandoff handoff;
  final MonotonicClusterTime clusterTime;
  final FullestMachineTracker fullestMachine;
  final MachineTimers timers;
  final TimerCrashGuard crashGuard;
  final IdempotencyKeys keys;
  final MachineLists<S> lists;

  private long commandCount;
  private long failedCommandCount;

  MachineHostComponents(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      UUID salt,
      TimerCrashGuard crashGuard,
      NodeStart nodeStart) {
    this.crashGuard = crashGuard;
    this.logic = logic;
    this.context = context;
    this.problems = new MachineProblems(context);
    this.store = new MachineStore<>(logic, context, problems, salt, nodeStart);
    this.handoff = new LeadershipHandoff(logic, context, store, problems);
    this.lists = new MachineLists<>(logic, context, store, problems);
    this.clusterTime = new MonotonicClusterTime(context);
    this.fullestMachine =
        new FullestMachineTracker(context.openMemoryAccount(MemoryCategory.INDEXES));
    this.timers =
        new MachineTimers(clusterTime, context.openMemoryAccount(MemoryCategory.TIMERS), salt);
    this.keys = new IdempotencyKeys(logic, context, clusterTime, salt);
  }

  /**
   * Returns the committed state that handlers see, or null if the state machine must be loaded
   * first.
   *
   * <p>A state machine that was deleted while the application was rolled back keeps its records
   * until a timer removes them. Those records yield the older release's empty (initial) state, but
   * the state machine must already count as new, because a request can arrive before that timer
   * fires.
   */
  @Nullable MachineState<S> findCommitted(String machineId) {
    MachineState<S> machine = store.find(machineId);
    boolean isDeleted =
        machine != null
            && machine.state() != null
            && timers.size() > 0
            && machine.otherVersion() < logic.settings().version()
            && store.empty.isFromFormerRelease(machine)
            && timers.contains(machineId, ERASE_TIMER_KEY)
            && store.empty.wasEmptyForWriter(machine);
    return isDeleted ? store.empty.stateOf(machineId) : machine;
  }

  void countCommand() {
    commandCount++;
  }

  void countFailedCommand() {
    commandCount++;
    failedCommandCount++;
  }

  /** Returns how many commands this replica has run as the leader, including those that failed. */
  long commandCount() {
    return commandCount;
  }

  long failedCommandCount() {
    return failedCommandCount;
  }
}
