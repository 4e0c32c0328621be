package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.record.NewerVersionException;
import io.tidemark.record.Record;
import io.tidemark.standby.ReplicatedState;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The machines of one type on one replica. It replicates events, not commands: only the leader runs
 * command handlers.
 *
 * <p>Invariant: all of the application's code for a command runs before its first record is
 * appended. So a command that fails has changed nothing (M14).
 *
 * @param <S> type of the state
 */
public final class MachineHost<S> implements ReplicatedState {
  private static final int MAX_TIMERS_AT_ONCE = 2_000;
  private static final long SOON_MS = 2_000;
  private static final long POSTPONE_NANOS = 1_000_000_000;

  /** At least what the log adds to an event, besides its key and type. */
  private static final int RECORD_BYTES = 100;

  /** For a tombstone or the beginning of a snapshot, which follow a command's events. */
  private static final int RESERVE_BYTES = 4 << 10;

  private final MachineLogic<S> logic;
  private final StateHost host;
  private final MachineProblems problems;
  private final MachineStore<S> store;
  private final MachineTimers timers = new MachineTimers();
  private final IdempotencyKeys keys = new IdempotencyKeys();

  /** Null unless it leads; so is the writer. */
  private StateLog log;

  private MachineWriter<S> writer;
  private long commands;
  private long failedCommands;
  private long earlierSnapshots;

  /**
   * @param salt secret, so that nobody can choose IDs that collide in the index
   */
  public MachineHost(MachineLogic<S> logic, StateHost host, UUID salt) {
    this.logic = logic;
    this.host = host;
    this.problems = new MachineProblems(host);
    this.store = new MachineStore<>(logic, host, problems, salt);
  }

  @Override
  @SuppressWarnings("unchecked")
  public void apply(Record record, Object attachment) {
    char kind = MachineRecords.kindOf(record.key());
    if (attachment != null) {
      store.set((MachineState<S>) attachment);
      writer.committed((MachineState<S>) attachment);
    } else if (kind == 0) {
      store.apply(record);
    } else if (kind == MachineTimers.KIND) {
      timers.apply(record);
    } else if (kind == IdempotencyKeys.KIND) {
      keys.apply(record);
    } else {
      throw NewerVersionException.ofKind("record of a machine", kind);
    }
  }

  @Override
  public void afterApply() {
    store.afterApply();
  }

  @Override
  public void lead(StateLog leadersLog) {
    log = leadersLog;
    writer = new MachineWriter<>(logic, host, log, problems);
    store.setLeading(true);
    timers.lead(host.now());
  }

  @Override
  public void stepDown() {
    earlierSnapshots += writer.snapshots();
    writer.close();
    writer = null;
    log = null;
    store.setLeading(false);
    timers.stepDown();
    keys.stepDown();
  }

  private MachineCall decode(ByteBuffer bytes) {
    try {
      return MachineCall.decode(bytes);
    } catch (IllegalArgumentException e) {
      throw new CallFailure(ErrorCode.INVALID_REQUEST, e.getMessage());
    }
  }

  @Override
  public ByteBuffer command(ByteBuffer bytes) {
    try {
      MachineCall call = decode(bytes);
      ByteBuffer key =
          call.idempotencyKey().isEmpty()
              ? null
              : MachineRecords.key(IdempotencyKeys.KIND, call.id(), call.idempotencyKey());
      ByteBuffer known = key == null ? null : keys.find(key);
      if (known != null) {
        return known;
      }
      String full = host.diskFull();
      if (full != null) {
        throw new CallFailure(ErrorCode.DISK_FULL, full);
      }
      MachineState<S> tip = newest(call.id());
      return tip == null ? null : run(tip, call.message(), null, key);
    } catch (CallFailure e) {
      commands++;
      failedCommands++;
      return e.reply();
    }
  }

  /** Starts to load the machine, and returns null, if it is not in the heap. */
  private MachineState<S> newest(String id) {
    MachineState<S> tip = writer.find(id);
    tip = tip == null ? store.find(id) : tip;
    if (tip == null) {
      store.load(id, null);
    }
    return tip;
  }

  @Override
  public void prefetch(ByteBuffer command) {
    try {
      newest(decode(command).id());
    } catch (CallFailure e) {
      // The command fails when it is its turn.
    }
  }

  /**
   * @param fired the cancellation of the timer that has sent the command; or null
   * @param key of the command's idempotency key; or null
   */
  private ByteBuffer run(
      MachineState<S> tip, Payload command, MachineTimers.Stored fired, ByteBuffer key) {
    if (tip.state() == null) {
      throw store.unavailable(tip.id());
    }
    Outcome<S> outcome = CallFailure.guarded(() -> decide(tip, command));
    List<MachineTimers.Stored> changes = outcome.timers();
    if (fired != null) {
      changes.add(0, fired);
    }
    long bytes = bytesOf(tip.id(), outcome, key);
    CallFailure.requireFits(bytes, host.maxBytes() - RESERVE_BYTES, "its events, timers and reply");
    if (key != null) {
      keys.requireRoom();
    }
    append(tip, outcome, host.maxBytes() - RESERVE_BYTES - bytes);
    if (key != null) {
      keys.append(key, outcome.reply(), log);
    }
    commands++;
    return outcome.reply();
  }

  /**
   * @param states the state after each event
   * @param isEmpty whether the last one is the empty state
   */
  private record Outcome<S>(
      List<Payload> events,
      List<S> states,
      boolean isEmpty,
      List<MachineTimers.Stored> timers,
      ByteBuffer reply) {}

  /** The leader applies the serialized events, as its followers will. */
  private Outcome<S> decide(MachineState<S> tip, Payload command) {
    MachineLogic.Context context =
        new MachineLogic.Context(tip.id(), log.nextOffset(), log.timestamp(), log.version());
    MachineLogic.Decision<S> decision = logic.decide(tip.state(), command, context);
    List<S> states = new ArrayList<>(decision.events().size());
    S state = tip.state();
    for (Payload event : decision.events()) {
      state = logic.apply(state, event);
      states.add(state);
    }
    List<MachineTimers.Stored> changes = new ArrayList<>();
    for (MachineLogic.Timer timer : decision.timers()) {
      MachineCall.checked("key of a timer", timer.key());
      changes.add(new MachineTimers.Stored(tip.id(), timer));
    }
    boolean isEmpty = !states.isEmpty() && state.equals(logic.empty());
    ByteBuffer reply = MachineReply.of(decision.reply().apply(state));
    return new Outcome<>(decision.events(), states, isEmpty, changes, reply);
  }

  /** A character takes at most 3 bytes. */
  private long bytesOf(String id, Outcome<S> outcome, ByteBuffer key) {
    long perRecord = RECORD_BYTES + 3L * id.length();
    long bytes = outcome.reply().remaining();
    bytes += key == null ? 0 : perRecord + key.remaining() + outcome.reply().remaining();
    for (Payload event : outcome.events()) {
      bytes += perRecord + 3L * event.type().length() + event.bytes().remaining();
    }
    for (MachineTimers.Stored timer : outcome.timers()) {
      ByteBuffer value = timer.value();
      bytes += RECORD_BYTES + timer.key().remaining() + (value == null ? 0 : value.remaining());
    }
    return bytes;
  }

  private void append(MachineState<S> before, Outcome<S> outcome, long room) {
    MachineState<S> tip = before;
    for (int i = 0; i < outcome.events().size(); i++) {
      tip = writer.appendEvent(tip, outcome.events().get(i), outcome.states().get(i));
    }
    outcome.timers().forEach(this::append);
    if (outcome.isEmpty()) {
      writer.appendDeletion(tip.id());
    } else if (!outcome.events().isEmpty()) {
      writer.snapshotIfDue(tip, room);
    }
  }

  private void append(MachineTimers.Stored change) {
    if (change.timer().command() != null || timers.exists(change)) {
      log.append(change.key(), change.value(), List.of(), null);
      timers.change(change, host.now());
    }
  }

  @Override
  public void query(ByteBuffer bytes, Consumer<ByteBuffer> answer) {
    ByteBuffer reply;
    try {
      MachineCall call = decode(bytes);
      MachineState<S> tip = store.find(call.id());
      if (tip == null) {
        if (!store.load(call.id(), () -> query(bytes, answer))) {
          answer.accept(null);
        }
        return;
      }
      reply = answer(tip, call.message());
    } catch (CallFailure e) {
      // A follower may have older code than the leader, or lack the machine's state.
      reply = writer == null ? null : e.reply();
    }
    answer.accept(reply);
  }

  private ByteBuffer answer(MachineState<S> tip, Payload query) {
    if (tip.state() == null) {
      throw store.unavailable(tip.id());
    }
    ByteBuffer reply = MachineReply.of(CallFailure.guarded(() -> logic.query(tip.state(), query)));
    CallFailure.requireFits(reply.remaining(), host.maxBytes(), "its answer");
    return reply;
  }

  @Override
  public Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    try {
      return store.watch(decode(query).id(), offset, changed);
    } catch (CallFailure e) {
      return ReplicatedState.super.watch(query, offset, changed);
    }
  }

  @Override
  public void timePassed() {
    store.timePassed();
    problems.timePassed();
    if (log == null || log.isBusy()) {
      return;
    }
    keys.expire(logic.settings().idempotencyMs(), log);
    if (host.diskFull() == null) {
      for (MachineTimers.Stored due : timers.due(host.now(), log.timestamp(), MAX_TIMERS_AT_ONCE)) {
        fireIfCurrent(due, log);
      }
    }
  }

  /** The timer is removed in the group of the events that it causes, so it fires once. */
  private void fire(MachineTimers.Stored due) {
    MachineState<S> tip = newest(due.id());
    if (tip == null) {
      // It fires at once after the load, because the machine may soon leave the heap again.
      timers.postpone(due, host.now() + POSTPONE_NANOS);
      StateLog sameEpoch = log;
      store.load(due.id(), () -> fireIfCurrent(due, sameEpoch));
      return;
    }
    if (tip.state() == null) {
      // Another leader may be able to run it.
      timers.postpone(due, host.now() + POSTPONE_NANOS);
      return;
    }
    String name = due.timer().key();
    MachineTimers.Stored fired =
        new MachineTimers.Stored(due.id(), new MachineLogic.Timer(name, null, -1, -1));
    log.endGroup();
    try {
      run(tip, due.timer().command(), fired, null);
    } catch (CallFailure e) {
      commands++;
      failedCommands++;
      problems.note(
          due.id(), "the command of its timer '%s' failed: %s".formatted(name, e.getMessage()));
      append(fired);
    }
    log.endGroup();
  }

  private void fireIfCurrent(MachineTimers.Stored due, StateLog ofEpoch) {
    if (log == ofEpoch && timers.isCurrent(due) && !log.isBusy()) {
      fire(due);
    }
  }

  @Override
  public boolean isDueSoon() {
    return log != null
        && timers.isAnyDue(host.now() + SOON_MS * 1_000_000, log.timestamp() + SOON_MS);
  }

  @Override
  public boolean isHealthy() {
    return problems.unavailable() == 0;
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
        timers.size(),
        commands,
        failedCommands,
        earlierSnapshots + (writer == null ? 0 : writer.snapshots()),
        store.divergences(),
        host.isCaughtUp() ? problems.unavailable() : 0,
        problems.shown());
  }
}
