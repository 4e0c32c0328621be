package io.tidemark.machine.internal.core.timers;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.SerializedThrowable;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.state.RecordLookup;
import io.tidemark.machine.internal.core.timers.TimerRecordReader.Read;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Starts, cancels and fires state machines' durable timers on a partition's leader (M13). An
 * instance lives for one leader epoch.
 *
 * <p>A timer whose command fails is parked: it is retried with backoff and shown to operators, who
 * can discard it (M19). The failure is not written to the log, so a new leader retries at once.
 *
 * <p>Invariant: a timer never fires after it has been cancelled or replaced, even by a record that
 * is not yet committed.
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

    /** Runs in the group in which an operator discards a received message. */
    default void messageDiscarded(TimerRecord message) {}
  }

  private record Change(long offset, boolean starts) {}

  public final ParkedWorkList parked;
  private final TimerThrottle throttle;
  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final MonotonicClusterTime clusterTime;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reads;
  private final ExternalCallScheduler calls;
  private final RecordLookup lookup;

  /** The latest uncommitted change of each timer. */
  private final Map<ByteBuffer, Change> uncommitted = new HashMap<>();

  private int nextKind;
  private int retriesLeft;
  private boolean awaitsLoad;
  private boolean isClosed;

  public TimerScheduler(
      ReplicatedStateContext host,
      ReplicatedStateLog log,
      MonotonicClusterTime clusterTime,
      MachineTimers timers,
      Runner runner) {
    this.host = host;
    this.log = log;
    this.clusterTime = clusterTime;
    this.timers = timers;
    this.runner = runner;
    this.parked = new ParkedWorkList(host, timers);
    this.throttle = new TimerThrottle(host, log, this::fireDue);
    this.reads = new TimerRecordReader(host, this::wasRead);
    this.calls = new ExternalCallScheduler(host, this, timers, runner, log.nextOffset());
    this.lookup = new RecordLookup(host);
  }

  private boolean exists(ByteBuffer key) {
    Change last = uncommitted.get(key);
    return last == null ? timers.find(key) != null : last.starts();
  }

  public boolean addsCall(TimerRecord change) {
    return ExternalCallRecords.isCall(change) && !exists(change.key());
  }

  /**
   * Fails a step that would silently replace a pending call, including one of its own calls (E10).
   */
  public void requireUnusedCallKeys(List<TimerRecord> changes) {
    Map<String, Boolean> pending = new HashMap<>();
    for (TimerRecord change : changes) {
      boolean isCall = ExternalCallRecords.isCall(change);
      Boolean inThisStep = pending.put(change.timer().key(), isCall);
      if (isCall && (inThisStep == null ? exists(change.key()) : inThisStep)) {
        throw new MachineFailure(
            ErrorCode.HANDLER_FAILED,
            "an external call with the key '%.50s' is still pending. To make both calls, use call(request) without a key. To cancel the pending call, use replaceCall"
                .formatted(ExternalCallRecords.keyOf(change.timer().key())));
      }
    }
  }

  /** Only changes that leave more timers than before need room. */
  public void requireRoom(List<TimerRecord> changes) {
    Map<ByteBuffer, Boolean> starts = new HashMap<>();
    changes.forEach(it -> starts.put(it.key(), it.timer().command() != null));
    int more = 0;
    for (Map.Entry<ByteBuffer, Boolean> entry : starts.entrySet()) {
      more += Boolean.compare(entry.getValue(), exists(entry.getKey()));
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
      cancel(key, change.ending() == null ? List.of() : change.ending().headers());
    }
  }

  @Override
  public long appendAlone(TimerRecord change) {
    log.endGroup();
    long offset = log.nextOffset();
    append(change);
    log.endGroup();
    return offset;
  }

  private void cancel(ByteBuffer key, List<Header> headers) {
    uncommitted.put(key, new Change(log.append(key, null, headers, null), false));
  }

  /**
   * @param ended the timer that the record has replaced; or null
   */
  public void committed(Record record, TimerIndexEntry ended) {
    uncommitted.remove(record.key(), new Change(record.offset(), record.value() != null));
    if (ended != null) {
      parked.remove(ended);
      calls.replaced(ended, record);
    }
  }

  public void afterApply() {
    if (!reads.isEmpty() || timers.callsAndResults() > 0) {
      fireDue();
    }
  }

  public void timePassed() {
    retriesLeft = RETRIES_PER_TICK;
    reads.timePassed();
    calls.timePassed();
    lookup.timePassed();
    fireDue();
  }

  @Override
  public long nowMs(TimerIndexEntry.Kind kind) {
    return kind == TimerIndexEntry.Kind.TIME ? log.timestamp() : clusterTime.read();
  }

  @Override
  public void fireDue() {
    if (isClosed || !runner.mayFire()) {
      return;
    }
    boolean goesOn = !awaitsLoad;
    readDue();
    while (goesOn && reads.first() != null && throttle.allowsMore()) {
      goesOn = attempt(reads.first());
      readDue();
    }
    calls.startDue(clusterTime.read());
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
  public void deliver(TimerIndexEntry due, TimerRecord result) {
    reads.start(due, result);
    runner.prepare(result);
  }

  @Override
  public void awaitRetry(TimerIndexEntry due, TimerRecord call, List<SerializedThrowable> thrown) {
    StoredFailure failure = call.progress().lastFailure();
    TimerIndexEntry retry = due.movedTo(call.progress().retryAtMs(), 1);
    calls.remove(due);
    timers.recent.remove(due.offset());
    timers.move(call.key(), due, retry);
    String advice =
        failure.isFinal()
            ? ". No further attempt follows: retry or discard the call, or deploy an onFailure handler"
            : "";
    parked.failed(
        retry,
        call,
        new MachineFailure(ErrorCode.HANDLER_FAILED, failure.message() + advice, null, thrown));
  }

  /** Returns false if the first timer, and so all others, must wait for its machine. */
  private boolean attempt(Read read) {
    TimerRecord timer = read.timer;
    if (isCurrent(read)) {
      if (timer != null && !runner.prepare(timer)) {
        awaitsLoad = runner.afterLoad(timer, this::loaded);
        return false;
      }
      throttle.run(() -> fireOrPark(read));
    }
    reads.removeFirst();
    return true;
  }

  /**
   * Fires the timer at once, because its state machine could be passivated again before the next
   * time slice.
   */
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
      TimerRecord result = read.timer;
      append(
          new TimerRecord(
              result.id(), result.timer(), clusterTime.read(), result.progress(), null));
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
    timers.move(key, due, due.failedAt(clusterTime.read()));
    parked.failed(due, read.timer, failure);
  }

  /**
   * Retries or discards a parked timer, provided that it has the cause in the payload's type, if
   * any. The reply says whether there was one. It is null if the request must wait for the log.
   */
  public ByteBuffer change(MachineCall call) {
    boolean discards = call.operation() == MachineOperation.DISCARD_TIMER;
    require(discards || call.operation() == MachineOperation.RETRY_TIMER, call);
    String name = ParkedWorkEntry.timerKey(call.key());
    ByteBuffer key = TimerRecord.keyOf(call.id(), name);
    if (ExternalCallRecords.isKey(name) && uncommitted.containsKey(key) && exists(key)) {
      // The uncommitted record may only count another failed attempt of the same call.
      return null;
    }
    TimerIndexEntry due = uncommitted.containsKey(key) ? null : timers.find(key);
    boolean isFound =
        due != null
            && call.key()
                .equals(ParkedWorkEntry.shownKey(name, timers.calls.firstOffsetOf(due.offset())))
            && (due.failures() > 0 || (!discards && isDueTimer(due)))
            && parked.index.hasCause(due.offset(), call.message().type())
            && !runner.isBehind(call.id(), call.key());
    if (isFound && discards) {
      if (ExternalCallRecords.isKey(name) || name.startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
        List<ByteBuffer> values = lookup.take(List.of(due.offset()));
        if (values == null) {
          return null;
        }
        discard(TimerRecord.read(values.get(0)));
      } else {
        cancel(key, ExternalCallEnding.DISCARDED.headers());
      }
      host.warn(
          "discards the parked %s of state machine '%s' on request"
              .formatted(ParkedWorkEntry.nameOf(call.key()), call.id()));
    } else if (isFound && !timers.isTaken(due)) {
      timers.move(key, due, due.movedTo(0, due.failures()));
    }
    return MachineReply.of(new Payload(String.valueOf(isFound), LengthPrefixedList.NONE));
  }

  /** Discards parked work. A state machine that awaits its result gets a failure instead (E18). */
  private void discard(TimerRecord work) {
    if (work.progress() == null) {
      append(work.endedAs(ExternalCallEnding.DISCARDED));
      if (work.timer().key().startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
        runner.messageDiscarded(work);
      }
      return;
    }
    TimerRecord failure =
        ExternalCallRecords.resultOf(
            work, ResultCommand.replyOf(work.progress().discarded()), clusterTime.read());
    boolean isAwaited =
        ExternalCallRecords.isCall(work)
            ? ExternalCallRecords.callOf(work).wantsResult()
                || runner.attempts().hasHandler(failure)
            : !ResultCommand.of(work.timer().command()).isFailure();
    append(isAwaited ? failure : work.endedAs(ExternalCallEnding.DISCARDED));
  }

  /**
   * Scheduled jobs use a retry request to test whether their timer was discarded, so it must also
   * find a due timer that has not yet failed on this leader.
   */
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

  /** Returns when the next delay or external call backoff ends, in monotonic cluster time. */
  public long nextDelayEnd() {
    return Math.min(timers.nextMs(TimerIndexEntry.Kind.DELAY), calls.nextRetryMs());
  }

  public boolean isDueSoon() {
    return !reads.isEmpty() || calls.isDueBy(clusterTime.read() + SOON_MS) || msToNext() <= SOON_MS;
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
    parked.index.clear();
    timers.reset();
  }
}
