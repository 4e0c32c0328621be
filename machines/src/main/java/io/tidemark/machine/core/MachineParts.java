package io.tidemark.machine.core;

import io.tidemark.memory.MemoryUse;
import io.tidemark.standby.StateHost;
import java.util.UUID;

/** The parts of a {@link MachineHost} that outlast a leadership, and that its leaders use. */
final class MachineParts<S> {
  final MachineLogic<S> logic;
  final StateHost host;
  final MachineProblems problems;
  final MachineStore<S> store;
  final Succession succession;
  final Stopwatch stopwatch;
  final FullestMachines fullest;
  final MachineTimers timers;
  final TimerGuard guard;
  final CallAttempts attempts;
  final IdempotencyKeys keys;
  final MachineLists<S> lists;
  final PendingMessages outgoing;
  final Marks marks = new Marks();
  final ParkedMessages parkedMessages;
  final Lane.Sender sender;

  long commands;
  long failedCommands;

  MachineParts(MachineLogic<S> logic, StateHost host, UUID salt, CallAttempts attempts) {
    this.attempts = attempts;
    this.guard = attempts.guard;
    this.logic = logic;
    this.host = host;
    this.problems = new MachineProblems(host);
    this.store = new MachineStore<>(logic, host, problems, salt);
    this.succession = new Succession(logic, host, store, problems);
    this.lists = new MachineLists<>(logic, host, store, problems);
    this.stopwatch = new Stopwatch(host);
    this.fullest = new FullestMachines(host.memory(MemoryUse.INDEXES));
    this.timers = new MachineTimers(stopwatch, host.memory(MemoryUse.TIMERS), salt);
    this.keys = new IdempotencyKeys(logic, host, stopwatch, salt);
    this.outgoing = new PendingMessages(host.memory(MemoryUse.TIMERS));
    this.parkedMessages =
        new ParkedMessages(timers, stopwatch, host.memory(MemoryUse.TIMERS), salt);
    this.sender = new Lane.Sender(logic.name(), host, outgoing, host.memory(MemoryUse.WRITES));
  }
}
