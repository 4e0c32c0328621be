package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.memory.MemoryUse;
import io.tidemark.protocol.TopicName;
import io.tidemark.record.NewerVersionException;
import io.tidemark.record.Record;
import io.tidemark.standby.ReplicatedState;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  /** At least what the log adds to an event, besides its key and type. */
  private static final int RECORD_BYTES = 100;

  /** For a tombstone or the beginning of a snapshot, which follow a command's events. */
  private static final int RESERVE_BYTES = 4 << 10;

  /** The type of scheduled jobs. Their nodes ask it before each run. */
  public static final String JOBS = "tidemark.jobs";

  private final MachineLogic<S> logic;
  private final StateHost host;
  private final long firstRevision;
  private final MachineProblems problems;
  private final MachineStore<S> store;
  private final Succession succession;
  private final Stopwatch stopwatch;
  private final FullestMachines fullest;
  private final MachineTimers timers;
  private final TimerGuard guard;
  private final IdempotencyKeys keys;

  /** Null unless it leads; so are the next two. */
  private StateLog log;

  private MachineWriter<S> writer;
  private DueTimers due;
  private long commands;
  private long failedCommands;
  private long earlierSnapshots;

  /**
   * @param salt secret, so that nobody can choose IDs that collide in the index
   */
  public MachineHost(MachineLogic<S> logic, StateHost host, UUID salt) {
    this(logic, host, salt, TimerGuard.NONE);
  }

  public MachineHost(MachineLogic<S> logic, StateHost host, UUID salt, TimerGuard guard) {
    this.guard = guard;
    this.logic = logic;
    this.host = host;
    this.firstRevision = host.hosting().firstRevision();
    this.problems = new MachineProblems(host);
    this.store = new MachineStore<>(logic, host, problems, salt);
    this.succession = new Succession(logic, host, store, problems);
    this.stopwatch = new Stopwatch(host);
    this.fullest = new FullestMachines(host.memory(MemoryUse.INDEXES));
    this.timers = new MachineTimers(stopwatch, host.memory(MemoryUse.TIMERS), salt);
    this.keys = new IdempotencyKeys(logic, host, stopwatch, salt);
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
      writer.committed((MachineState<S>) attachment);
    } else if (kind == EmptyStates.KIND) {
      store.empty.apply(record);
    } else if (kind == 0) {
      store.apply(record);
    } else if (kind == TimerRecord.KIND) {
      Due ended = timers.apply(record);
      if (due != null) {
        due.committed(record, ended);
      }
    } else if (kind == KeyRecord.KIND) {
      keys.apply(record);
    } else if (kind == Stopwatch.KIND) {
      stopwatch.apply(record);
    } else {
      throw NewerVersionException.ofKind("record of a machine", kind);
    }
  }

  @Override
  public void afterApply() {
    store.afterApply();
    if (due != null) {
      due.afterApply();
    }
  }

  @Override
  public void lead(StateLog leadersLog) {
    log = leadersLog;
    writer = new MachineWriter<>(logic, host, log, problems);
    store.setLeading(true);
    store.empty.lead(log, host.maxBytes() - RESERVE_BYTES);
    succession.lead(id -> Optional.ofNullable(newest(id)).ifPresent(writer::repair));
    stopwatch.setLeading(true);
    due = new DueTimers(host, log, stopwatch, timers, new TimerRunner());
  }

  @Override
  public void stepDown() {
    fullest.stepDown();
    earlierSnapshots += writer.snapshots();
    writer.close();
    writer = null;
    log = null;
    store.setLeading(false);
    succession.stepDown();
    stopwatch.setLeading(false);
    due.close();
    due = null;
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
      if (call.operation() != MachineCall.Operation.HANDLE) {
        return due.change(call);
      }
      ByteBuffer key = KeyRecord.nameOf(call);
      if (key != null && keys.mayBeUsed(key)) {
        return keys.replyTo(call, key);
      }
      if (host.holdsWork() && logic.name().equals(JOBS)) {
        throw new CallFailure(ErrorCode.RESTORING, "jobs wait until the restore is finished");
      }
      String full = host.diskFull();
      if (full != null) {
        throw new CallFailure(ErrorCode.DISK_FULL, full);
      }
      MachineState<S> tip = succession.holds(call) ? null : newest(call.id());
      return tip == null ? null : run(tip, call.message(), null, key);
    } catch (CallFailure e) {
      if (succession.seek(e)) {
        return null;
      }
      commands++;
      failedCommands++;
      return e.reply();
    }
  }

  /** Starts to load the machine, and returns null, if it is not in the heap. */
  private MachineState<S> newest(String id) {
    MachineState<S> tip = writer.find(id);
    if (tip != null && store.isSpoiled(tip)) {
      // It can be loaded when its records are committed.
      return null;
    }
    tip = tip == null ? store.find(id) : tip;
    if (tip == null) {
      store.load(id, null);
    }
    return tip;
  }

  @Override
  public ByteBuffer refusal(ErrorCode error, String reason) {
    return new CallFailure(error, reason).reply();
  }

  @Override
  public void prefetch(ByteBuffer command) {
    try {
      MachineCall call = decode(command);
      ByteBuffer key = KeyRecord.nameOf(call);
      if (key == null || !keys.mayBeUsed(key)) {
        newest(call.id());
      }
    } catch (CallFailure e) {
      // The command fails when it is its turn.
    }
  }

  /**
   * @param fired the cancellation of the timer that has sent the command; or null
   * @param key of the command's idempotency key; or null
   */
  private ByteBuffer run(MachineState<S> tip, Payload command, TimerRecord fired, ByteBuffer key) {
    Outcome<S> outcome = store.handle(tip, command, it -> decide(it, command));
    List<TimerRecord> changes = outcome.timers();
    if (fired != null) {
      changes.add(0, fired);
    }
    long bytes = bytesOf(tip.id(), outcome, key);
    CallFailure.requireFits(bytes, host.maxBytes() - RESERVE_BYTES, "its events, timers and reply");
    // A timer may always create its machine. Otherwise, timers that fill the memory never leave it.
    if (fired == null && tip.offset() < 0 && !outcome.events().isEmpty() && !outcome.isEmpty()) {
      store.requireRoom();
    }
    // A deletion frees more than its key takes.
    if (key != null && !(outcome.isEmpty() && tip.offset() >= 0)) {
      keys.requireRoom();
    }
    if (!changes.isEmpty()) {
      due.requireRoom(changes);
    }
    MachineState<S> after = append(tip, outcome);
    fullest.ran(tip.id(), after.state());
    long room = host.maxBytes() - RESERVE_BYTES - bytes;
    if (key != null) {
      room = keys.append(key, command, outcome.reply(), room, log);
    }
    if (outcome.isEmpty()) {
      store.empty.noteDeletion(log);
      writer.appendDeletion(store.empty.of(tip.id()));
    } else if (!outcome.events().isEmpty()) {
      writer.snapshotIfDue(after, room);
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
      List<MachineState<S>> states,
      boolean isEmpty,
      List<TimerRecord> timers,
      ByteBuffer reply) {}

  /** The leader applies the serialized events, as its followers will. */
  private Outcome<S> decide(MachineState<S> tip, Payload command) {
    MachineLogic.Context context =
        new MachineLogic.Context(
            tip.id(),
            firstRevision + log.nextRevision(),
            log.timestamp(),
            Math.min(log.version(), version()));
    MachineLogic.Decision<S> decision = logic.decide(tip.state(), command, context);
    List<MachineState<S>> states = new ArrayList<>(decision.events().size());
    MachineState<S> after = tip;
    for (Payload event : decision.events()) {
      after =
          after.afterEvent(
              log.nextOffset() + states.size(), event, logic.apply(after.state(), event));
      states.add(after);
    }
    List<TimerRecord> changes = new ArrayList<>();
    for (MachineLogic.Timer timer : decision.timers()) {
      MachineCall.checked("key of a timer", timer.key());
      changes.add(new TimerRecord(tip.id(), timer, stopwatch.read()));
    }
    boolean isEmpty = !states.isEmpty() && store.empty.mayDelete(after.state(), context.version());
    ByteBuffer reply = MachineReply.of(decision.reply().apply(after.state()));
    if (!states.isEmpty()) {
      store.requireIntact(after);
    }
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
    for (TimerRecord timer : outcome.timers()) {
      ByteBuffer value = timer.value();
      bytes += RECORD_BYTES + timer.key().remaining() + (value == null ? 0 : value.remaining());
    }
    return bytes;
  }

  private MachineState<S> append(MachineState<S> before, Outcome<S> outcome) {
    MachineState<S> tip = before;
    for (int i = 0; i < outcome.events().size(); i++) {
      tip = writer.appendEvent(tip, outcome.events().get(i), outcome.states().get(i));
    }
    outcome.timers().forEach(due::append);
    return tip;
  }

  @Override
  public void query(ByteBuffer bytes, Consumer<ByteBuffer> answer) {
    ByteBuffer reply;
    try {
      MachineCall call = decode(bytes);
      if (call.operation() != MachineCall.Operation.HANDLE) {
        answer.accept(due == null ? null : due.list(call));
        return;
      }
      MachineState<S> tip = store.find(call.id());
      if (tip == null) {
        if (!store.load(call.id(), () -> host.runQuery(answer, it -> query(bytes, it)))) {
          answer.accept(null);
        }
        return;
      }
      reply = answer(tip, call.message());
    } catch (CallFailure e) {
      // A follower may have older code than the leader, or lack the machine's state.
      reply = writer == null || succession.seek(e) ? null : e.reply();
    }
    answer.accept(reply);
  }

  private ByteBuffer answer(MachineState<S> tip, Payload query) {
    ByteBuffer reply =
        MachineReply.of(store.handle(tip, query, it -> logic.query(it.state(), query)));
    CallFailure.requireFits(reply.remaining(), host.maxBytes(), "its answer");
    return reply;
  }

  @Override
  public void askedByPeer(ByteBuffer question, Consumer<ByteBuffer> answer) {
    succession.asked(question, answer);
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
    keys.timePassed();
    problems.timePassed();
    succession.timePassed();
    if (log == null || log.isBusy()) {
      return;
    }
    keys.removeExpired(log);
    if (timersRun()) {
      due.timePassed();
      stopwatch.checkpointIfDue(Math.min(due.nextDelayEnd(), keys.nextExpiry()), log);
    }
  }

  private boolean timersRun() {
    // The locks of the lost cluster must expire in a rehearsal, too.
    boolean isHeld = host.holdsWork() && !TopicName.LOCKS.equals(TopicName.MACHINES + logic.name());
    return host.diskFull() == null && !isHeld && !log.isBusy();
  }

  private final class TimerRunner implements DueTimers.Runner {
    @Override
    public boolean mayFire() {
      return timersRun();
    }

    @Override
    public boolean prepare(TimerRecord timer) {
      return guard.holds(nameOf(timer)) || newest(timer.id()) != null;
    }

    @Override
    public boolean afterLoad(TimerRecord timer, Runnable then) {
      return store.load(timer.id(), then);
    }

    /** The timer is removed in the group of the events that it causes, so it fires once. */
    @Override
    public void fire(TimerRecord timer) {
      String name = nameOf(timer);
      if (guard.holds(name)) {
        throw new CallFailure(
            ErrorCode.HANDLER_FAILED, "its leader's setting " + TimerGuard.SETTING + " holds it");
      }
      try {
        guard.run(
            name,
            () -> run(newest(timer.id()), timer.timer().command(), timer.cancellation(), null));
      } catch (CallFailure e) {
        commands++;
        failedCommands++;
        succession.seek(e);
        throw e;
      }
    }

    private String nameOf(TimerRecord timer) {
      return logic.name() + "/" + timer.id() + "/" + timer.timer().key();
    }
  }

  @Override
  public boolean isDueSoon() {
    return due != null && due.isDueSoon();
  }

  @Override
  public boolean isHealthy() {
    return succession.isFitToLead();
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
        timers.parked(),
        due == null ? null : due.parked.oldest(),
        commands,
        failedCommands,
        earlierSnapshots + (writer == null ? 0 : writer.snapshots()),
        store.divergences(),
        host.isCaughtUp() ? problems.unavailable() : 0,
        problems.shown());
  }
}
