package io.tidemark.machine.core;

import io.tidemark.protocol.TopicName;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;

/** Runs a leader's commands that have no caller: those of timers and messages. */
final class WorkRunner<S> implements DueTimers.Runner, MessageReceiver.Runner {
  private final MachineHost<S> machines;
  private final Steps<S> steps;
  private final StateLog log;
  private final ParkedMessages parked;

  WorkRunner(MachineHost<S> machines, Steps<S> steps, StateLog log) {
    this.machines = machines;
    this.steps = steps;
    this.log = log;
    this.parked = machines.parkedMessages;
  }

  @Override
  public CallAttempts attempts() {
    return machines.attempts;
  }

  @Override
  public boolean mayFire() {
    StateHost host = machines.host;
    // The locks of the lost cluster must expire in a rehearsal, too.
    boolean isHeld =
        host.holdsWork() && !TopicName.LOCKS.equals(TopicName.MACHINES + machines.logic.name());
    return host.diskFull() == null && !isHeld && !log.isBusy();
  }

  @Override
  public boolean prepare(TimerRecord timer) {
    return prepare(timer.id(), timer.timer().key());
  }

  @Override
  public boolean prepare(String id) {
    return prepare(id, ParkedMessages.NAME);
  }

  private boolean prepare(String id, String key) {
    return machines.guard.holds(nameOf(id, key)) || steps.newest(id) != null;
  }

  @Override
  public boolean afterLoad(TimerRecord timer, Runnable then) {
    return afterLoad(timer.id(), then);
  }

  @Override
  public boolean afterLoad(String id, Runnable then) {
    return machines.store.load(id, then);
  }

  /** The timer is removed in the group of the events that it causes, so it fires once. */
  @Override
  public void fire(TimerRecord timer) {
    String key = timer.timer().key();
    if (ParkedMessages.isKey(key)) {
      Received message = ParkedMessages.read(timer);
      run(timer.id(), key, message.envelope().payload(), timer.cancellation(), message);
      parked.removeFirst(timer.id(), key, log);
    } else {
      run(timer.id(), key, timer.timer().command(), timer.cancellation(), null);
    }
  }

  @Override
  public void cannotAttempt(CallFailure failure) {
    machines.succession.seek(failure);
  }

  @Override
  public boolean isBehind(String id, String key) {
    return parked.isBehind(id, key);
  }

  @Override
  public void discarded(String id, String key) {
    if (ParkedMessages.isKey(key)) {
      parked.removeFirst(id, key, log);
    }
  }

  @Override
  public void accept(Received message) {
    if (Result.isStray(message.envelope().payload(), machines.host.partition().topicId())) {
      return;
    }
    if (parked.holdsUp(message) || !tryToRun(message)) {
      machines.outgoing.requireOverdraft(parked.size(), "parked");
      parked.park(message, steps.due::append, log);
    }
  }

  private boolean tryToRun(Received message) {
    Envelope it = message.envelope();
    try {
      run(it.to(), ParkedMessages.NAME, it.payload(), null, message);
      return true;
    } catch (CallFailure e) {
      // Its timer tries again at once, and reports the failure.
      return false;
    }
  }

  private void run(String id, String key, Payload command, TimerRecord fired, Received message) {
    String name = nameOf(id, key);
    machines.guard.requireAllowed(name);
    try {
      machines.guard.run(name, () -> steps.run(steps.newest(id), command, fired, message, null));
    } catch (CallFailure e) {
      machines.commands++;
      machines.failedCommands++;
      machines.succession.seek(e);
      throw e;
    }
  }

  private String nameOf(String id, String key) {
    String shown = ParkedMessages.isKey(key) ? ParkedMessages.NAME : key;
    return TimerGuard.nameOf(machines.logic.name(), id, shown);
  }
}
