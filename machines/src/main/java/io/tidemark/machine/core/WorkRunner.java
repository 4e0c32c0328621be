package io.tidemark.machine.core;

import io.tidemark.protocol.TopicName;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;

/** Runs a leader's commands that have no caller: those of timers and messages. */
final class WorkRunner<S> implements DueTimers.Runner, MessageReceiver.Runner {
  /** Decides and appends. */
  interface Leader<S> {
    /** Starts to load the machine, and returns null, if it is not in the heap. */
    MachineState<S> newest(String id);

    /**
     * @param fired the cancellation of the timer that has sent the command; or null
     * @param received the message that has the command; or null
     * @param key of the command's idempotency key; or null
     */
    ByteBuffer run(
        MachineState<S> tip, Payload command, TimerRecord fired, Received received, ByteBuffer key);

    void appendTimer(TimerRecord change);
  }

  private final MachineParts<S> parts;
  private final Leader<S> leader;
  private final Erasure<S> erasure;
  private final StateLog log;
  private final ParkedMessages parked;

  WorkRunner(MachineParts<S> parts, Leader<S> leader, Erasure<S> erasure, StateLog log) {
    this.erasure = erasure;
    this.parts = parts;
    this.leader = leader;
    this.log = log;
    this.parked = parts.parkedMessages;
  }

  @Override
  public CallAttempts attempts() {
    return parts.attempts;
  }

  @Override
  public boolean mayFire() {
    StateHost host = parts.host;
    // The locks of the lost cluster must expire in a rehearsal, too.
    boolean isHeld =
        host.holdsWork() && !TopicName.LOCKS.equals(TopicName.MACHINES + parts.logic.name());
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
    return parts.guard.holds(nameOf(id, key)) || leader.newest(id) != null;
  }

  @Override
  public boolean afterLoad(TimerRecord timer, Runnable then) {
    return afterLoad(timer.id(), then);
  }

  @Override
  public boolean afterLoad(String id, Runnable then) {
    return parts.store.load(id, then);
  }

  /** The timer is removed in the group of the events that it causes, so it fires once. */
  @Override
  public void fire(TimerRecord timer) {
    String key = timer.timer().key();
    if (ParkedMessages.isKey(key)) {
      Received message = ParkedMessages.read(timer);
      run(timer.id(), key, message.envelope().payload(), timer.cancellation(), message);
      parked.removeFirst(timer.id(), key, log);
    } else if (key.equals(Erasure.TIMER)) {
      parts.guard.requireAllowed(nameOf(timer.id(), key));
      erasure.finish(leader.newest(timer.id()), timer, leader::appendTimer);
    } else {
      run(timer.id(), key, timer.timer().command(), timer.cancellation(), null);
    }
  }

  @Override
  public void cannotAttempt(CallFailure failure) {
    parts.succession.seek(failure);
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
    if (message.isStray(parts.host.partition().topicId())) {
      return;
    }
    if (parked.holdsUp(message) || !tryToRun(message)) {
      parts.outgoing.requireOverdraft(parked.size(), "parked");
      parked.park(message, leader::appendTimer, log);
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
    parts.guard.requireAllowed(name);
    try {
      parts.guard.run(name, () -> leader.run(leader.newest(id), command, fired, message, null));
    } catch (CallFailure e) {
      parts.commands++;
      parts.failedCommands++;
      parts.succession.seek(e);
      throw e;
    }
  }

  private String nameOf(String id, String key) {
    String shown = ParkedMessages.isKey(key) ? ParkedMessages.NAME : key;
    return TimerGuard.nameOf(parts.logic.name(), id, shown);
  }
}
