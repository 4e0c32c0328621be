package io.tidemark.machine.internal.core.timers;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.TimerRecordReader.Read;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Appends a leader's timers, fires them (M13), and parks those that fail (M19). It lives for one
 * epoch. A failed attempt writes nothing, so each new leader tries again.
 *
 * <p>Invariant: a timer fires only while its record is the last appended one of its key.
 */
public final class TimerScheduler implements ExternalCallScheduler.Owner {
  /** So that a mass of parked timers does not keep the node busy. */
  private static final int RETRIES_PER_TICK = 100;

  private static final long SOON_MS = 2_000;
  private static final List<TimerIndexEntry.Kind> KINDS = List.of(TimerIndexEntry.Kind.values());

  /** Runs the commands of timers. */
  public interface Runner extends ExternalCallScheduler.Runner {
    boolean mayFire();

    /** Returns whether the timer can fire now. Otherwise its machine starts to load. */
    boolean prepare(TimerRecord timer);

    /** Returns false if no load runs, and {@code then} will not either. */
    boolean afterLoad(TimerRecord timer, Runnable then);

    /**
     * Appends the timer's cancellation together with the effects of its command.
     *
     * @throws MachineFailure when nothing was changed
     */
    void fire(TimerRecord timer);

    /** Returns whether the timer is a message that must wait for an earlier one (E6). */
    default boolean isBehind(String id, String key) {
      return false;
    }

    /** Runs in the group in which the operator discards a timer. */
    default void discarded(String id, String key) {}
  }

  private record Change(long offset, boolean starts) {}

  public final ParkedWorkList parked;
  private final TimerThrottle pace;
  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final MonotonicClusterTime stopwatch;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reads;
  private final ExternalCallScheduler calls;

  /** The last one of each key. */
  private final Map<ByteBuffer, Change> uncommitted = new HashMap<>();

  private int nextKind;
  private int retriesLeft;
  private boolean awaitsLoad;
  private boolean isClosed;

  public TimerScheduler(
      ReplicatedStateContext host,
      ReplicatedStateLog log,
      MonotonicClusterTime stopwatch,
      MachineTimers timers,
      Runner runner) {
    this.host = host;
    this.log = log;
    this.stopwatch = stopwatch;
    this.timers = timers;
    this.runner = runner;
    this.parked = new ParkedWorkList(host);
    this.pace = new TimerThrottle(host, log, this::fireDue);
    this.reads = new TimerRecordReader(host, this::wasRead);
    this.calls = new ExternalCallScheduler(host, this, timers, runner);
  }

  private boolean exists(ByteBuffer key) {
    Change last = uncommitted.get(key);
    return last == null ? timers.find(key) != null : last.starts();
  }

  public boolean addsCall(TimerRecord change) {
    return ExternalCallRecords.isCall(change) && !exists(change.key());
  }

  /** Only changes that leave more timers than before need room. */
  public void requireRoom(List<TimerRecord> changes) {
    Map<ByteBuffer, Boolean> starts = new HashMap<>();
    changes.forEach(it -> starts.put(it.key(), it.timer().command() != null));
    int more = 0;
    for (Map.Entry<ByteBuffer, Boolean> it : starts.entrySet()) {
      more += Boolean.compare(it.getValue(), exists(it.getKey()));
    }
    if (more > 0) {
      timers.requireRoom(more + uncommitted.size());
    }
  }

  /** Appends a start or a cancellation. Both end an older timer with the key, also a parked one. */
  public void append(TimerRecord change) {
    ByteBuffer key = change.key();
    if (change.timer().command() != null) {
      long offset = log.append(key, change.value(), MachineRecords.ALONE, null);
      uncommitted.put(key, new Change(offset, true));
      timers.recent.offer(offset, change);
    } else if (exists(key)) {
      cancel(key);
    }
  }

  private void cancel(ByteBuffer key) {
    uncommitted.put(key, new Change(log.append(key, null, List.of(), null), false));
  }

  /**
   * @param ended the timer that the record has replaced; or null
   */
  public void committed(Record record, TimerIndexEntry ended) {
    uncommitted.remove(record.key(), new Change(record.offset(), record.value() != null));
    if (ended != null) {
      parked.remove(ended);
      calls.remove(ended);
    }
  }

  public void afterApply() {
    if (!reads.isEmpty() || timers.calls.size() > 0) {
      fireDue();
    }
  }

  public void timePassed() {
    retriesLeft = RETRIES_PER_TICK;
    reads.timePassed();
    calls.timePassed();
    fireDue();
  }

  public long nowMs(TimerIndexEntry.Kind kind) {
    return kind == TimerIndexEntry.Kind.TIME ? log.timestamp() : stopwatch.read();
  }

  @Override
  public void fireDue() {
    if (isClosed || !runner.mayFire()) {
      return;
    }
    boolean goesOn = !awaitsLoad;
    readDue();
    while (goesOn && reads.first() != null && pace.allowsMore()) {
      goesOn = attempt(reads.first());
      readDue();
    }
    calls.startDue(stopwatch.read());
  }

  /** The kinds take turns, so that a mass of one holds up no other. */
  private void readDue() {
    for (int idle = 0; idle < KINDS.size() && reads.hasRoom(); ) {
      TimerIndexEntry.Kind kind = KINDS.get(nextKind);
      nextKind = (nextKind + 1) % KINDS.size();
      idle++;
      if (timers.nextMs(kind) <= nowMs(kind)
          && (kind != TimerIndexEntry.Kind.RETRY || retriesLeft-- > 0)) {
        TimerIndexEntry due = timers.take(kind);
        TimerRecord known = timers.recent.remove(due.offset());
        reads.start(due, known);
        if (known != null) {
          runner.prepare(known);
        }
        idle = 0;
      }
    }
  }

  private void wasRead(Read read) {
    if (!isClosed && read.timer != null) {
      runner.prepare(read.timer);
    }
    fireDue();
  }

  @Override
  public boolean isCurrent(Read read) {
    return timers.isTaken(read.due)
        && (read.timer == null || !uncommitted.containsKey(read.timer.key()));
  }

  /** The result of a taken call fires like a timer, in the place of that call (E9). */
  @Override
  public void answered(TimerIndexEntry due, TimerRecord call, Payload reply) {
    if (ExternalCallRecords.callOf(call).wantsResult()) {
      reads.start(due, ExternalCallRecords.resultOf(call, reply));
      runner.prepare(call);
    } else if (!uncommitted.containsKey(call.key())) {
      cancel(call.key());
    }
  }

  /** Returns false if the first timer, and so all others, must wait for its machine. */
  private boolean attempt(Read read) {
    TimerRecord timer = read.timer;
    if (isCurrent(read)) {
      if (timer != null && !runner.prepare(timer)) {
        awaitsLoad = runner.afterLoad(timer, this::loaded);
        return false;
      }
      pace.run(() -> fireOrPark(read));
    }
    reads.removeFirst();
    return true;
  }

  /** The timer fires without waiting for a turn, because its machine may soon leave the heap. */
  private void loaded() {
    awaitsLoad = false;
    if (!isClosed && runner.mayFire()) {
      attempt(reads.first());
      fireDue();
    }
  }

  private void fireOrPark(Read read) {
    try {
      if (read.due.isCall()) {
        fireResult(read);
      } else {
        fire(read);
      }
    } catch (MachineFailure e) {
      park(read, e);
    }
  }

  /** A failing result replaces its call. As a timer, it runs again at once, and is then listed. */
  private void fireResult(Read read) {
    try {
      runner.fire(read.timer);
    } catch (MachineFailure e) {
      TimerRecord result = new TimerRecord(read.timer.id(), read.timer.timer(), stopwatch.read());
      MachineFailure.requireFits(
          (long) MachineRecords.RECORD_BYTES
              + result.key().remaining()
              + result.value().remaining(),
          host.maxBytes(),
          e.getMessage() + ". The call runs again, because its result is too large to park");
      append(result);
    }
  }

  private void fire(Read read) {
    TimerIndexEntry due = read.due;
    TimerIndexEntry stored = TimerIndexEntry.of(read.timerOrFail(), due.offset(), due.bytes());
    // Its clock may have gone back since it was due.
    boolean isEarly =
        due.failures() == 0 && !stored.isEndless() && stored.atMs() > nowMs(stored.kind());
    if (isEarly || runner.isBehind(read.timer.id(), read.timer.timer().key())) {
      timers.move(read.timer.key(), due, stored);
      return;
    }
    runner.fire(read.timer);
  }

  @Override
  public void park(Read read, MachineFailure failure) {
    TimerIndexEntry due = read.due;
    ByteBuffer key = read.timer == null ? null : read.timer.key();
    calls.remove(due);
    timers.move(key, due, due.failedAt(stopwatch.read()));
    parked.failed(due, read.timer, failure);
  }

  /** Retries or discards a parked timer. The reply says whether there was one. */
  public ByteBuffer change(MachineCall call) {
    boolean discards = call.operation() == MachineOperation.DISCARD_TIMER;
    require(discards || call.operation() == MachineOperation.RETRY_TIMER, call);
    String name = ParkedWorkEntry.timerKey(call.key());
    ByteBuffer key = TimerRecord.keyOf(call.id(), name);
    TimerIndexEntry due = uncommitted.containsKey(key) ? null : timers.find(key);
    boolean isFound =
        due != null
            && call.key().equals(ParkedWorkEntry.shownKey(name, due.offset()))
            && (due.failures() > 0 || (!discards && isDueTimer(due)))
            && !runner.isBehind(call.id(), call.key());
    if (isFound && discards) {
      cancel(key);
      runner.discarded(call.id(), call.key());
      host.warn(
          "discards the parked %s of machine '%s' on request"
              .formatted(ParkedWorkEntry.nameOf(call.key()), call.id()));
    } else if (isFound && !timers.isTaken(due)) {
      timers.move(key, due, due.movedTo(0, due.failures()));
    }
    return MachineReply.of(new Payload(String.valueOf(isFound), LengthPrefixedList.NONE));
  }

  /** A job learns from a retry that its run was not discarded, also before its timer has failed. */
  private boolean isDueTimer(TimerIndexEntry due) {
    return !due.isCall() && due.atMs() <= nowMs(due.kind());
  }

  public ByteBuffer list(MachineCall call) {
    require(call.operation() == MachineOperation.LIST_PARKED, call);
    return MachineReply.of(parked.encode());
  }

  /** Commands and queries need different permissions. */
  private static void require(boolean fits, MachineCall call) {
    if (!fits) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST, call.operation() + " came in the wrong kind of request");
    }
  }

  /** On the stopwatch. */
  public long nextDelayEnd() {
    return timers.nextMs(TimerIndexEntry.Kind.DELAY);
  }

  public boolean isDueSoon() {
    return !reads.isEmpty() || calls.isDueBy(stopwatch.read() + SOON_MS) || msToNext() <= SOON_MS;
  }

  public long msToNext() {
    long least = Long.MAX_VALUE;
    for (TimerIndexEntry.Kind kind : KINDS) {
      least = Math.min(least, timers.nextMs(kind) - nowMs(kind));
    }
    return Math.max(0, least);
  }

  /** Timers that wait for a read or a load no longer fire. */
  public void close() {
    isClosed = true;
    calls.close();
    timers.reset();
  }
}
