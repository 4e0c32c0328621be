package io.tidemark.machine.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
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
  /** Limits retries, so that a large number of parked timers cannot keep the node busy. */
  private static final int RETRIES_PER_TICK = 100;

  private static final long SOON_MS = SECONDS.toMillis(2);
  private static final List<TimerIndexEntry.Kind> KINDS = List.of(TimerIndexEntry.Kind.values());

  /** Runs the commands of timers. */
  public interface Runner extends ExternalCallScheduler.Runner {
    /** Returns whether timers may fire now. They wait while the disk is full, a restore from a backup is unfinished, or too much of the log is uncommitted. */
    boolean mayFire();

    /** Returns whether the timer can fire now. Otherwise its state machine starts to load. */
    boolean prepare(TimerRecord timer);

    /**
     * Runs {@code then} once the timer's state machine is loaded. Returns false, and never runs the
     * callback, if no load can be started.
     */
    boolean afterLoad(TimerRecord timer, Runnable then);

    /**
     * Appends the timer's cancellation together with the effects of its command.
     *
     * @throws MachineFailure if the command fails, in which case nothing has changed
     */
    void fire(TimerRecord timer);

    /** Returns whether the timer is a message that must wait for an earlier one (E6). */
    default boolean isBehind(String id, String key) {
      return false;
    }

    /** Advances the queue of a received message that an operator has discarded, and notifies a state machine that awaits its result. Records that this appends commit atomically with the discard. */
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

  /** Returns whether a timer with this record key exists, taking uncommitted changes into account. */
  private boolean exists(ByteBuffer key) {
    Change last = uncommitted.get(key);
    return last == null ? timers.find(key) != null : last.starts();
  }

  /** Returns whether the record starts an external call without replacing a pending one. */
  public boolean addsCall(TimerRecord change) {
    return ExternalCallRecords.isCall(change) && !exists(change.key());
  }

  /**
   * Fails a command that would silently replace a pending external call, including a call that the
   * same command has made (E10).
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

  /**
   * Throws if the changes increase the number of timers and there is no memory for the increase.
   */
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

  /**
   * Appends a timer's start or cancellation. Either replaces an existing timer with the same key,
   * even a parked one.
   */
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
   * Handles the commit of a timer's record, and forgets the failures and the attempt of the work that it replaces.
   *
   * @param ended the entry that the record has replaced or removed, or null if there was none
   */
  public void committed(Record record, @Nullable TimerIndexEntry ended) {
    uncommitted.remove(record.key(), new Change(record.offset(), record.value() != null));
    if (ended != null) {
      parked.remove(ended);
      calls.replaced(ended, record);
    }
  }

  /** Starts newly committed external calls, and continues with the timers that were waiting for a commit. */
  public void afterApply() {
    if (!reads.isEmpty() || timers.callsAndResults() > 0) {
      fireDue();
    }
  }

  /** Renews the budget for retries, repeats failed log reads, and fires the timers that are due. */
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
    while (goesOn) {
Read first = reads.first();
if (first == null || !throttle.allowsMore()) { break; }
goesOn = attempt(first);
      readDue();
    }
    calls.startDue(clusterTime.read());
  }

  /**
   * Starts to read the records of due timers. Delays, wall-clock timers and retries take turns, so
   * that a burst of one kind cannot starve the others.
   */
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

  /** Starts to load the state machine of a timer whose record has been read, and fires the timers that are ready. */
  private void wasRead(Read read) {
    TimerRecord timer = read.timer();
if (!isClosed && timer != null) { runner.prepare(timer);
    }
    fireDue();
  }

  @Override
  public boolean isCurrent(Read read) {
    TimerRecord timer = read.timer();
return timers.isTaken(read.due) && (timer == null || !uncommitted.containsKey(timer.key()));
  }

  /** Queues an external call's result to fire like a timer, using the call's index entry (E9). */
  @Override
  public void deliver(TimerIndexEntry due, TimerRecord result) {
    reads.start(due, result);
    runner.prepare(result);
  }

  @Override
  public void awaitRetry(TimerIndexEntry due, TimerRecord call, List<SerializedThrowable> thrown) {
    StoredFailure failure = call.requireProgress().requireLastFailure();
    TimerIndexEntry retry = due.movedTo(call.requireProgress().retryAtMs(), 1);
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

  /**
   * Processes the first timer in line. Returns false if it, and therefore all later timers, must
   * wait for its state machine to load.
   */
  private boolean attempt(Read read) {
    TimerRecord timer = read.timer();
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

  /** Fires the first timer as soon as its state machine is loaded, because the state machine could be passivated again before the next time slice. */
  private void loaded() {
    awaitsLoad = false;
    if (!isClosed && runner.mayFire()) {
      attempt(requireNonNull(reads.first(), "the timer stays first in line during the load"));
      fireDue();
    }
  }

  /** Runs a timer's command or the handler of a call's outcome, and parks the timer if that fails. */
  private void fireOrPark(Read read) {
    try {
      if (read.due.isCall()) {
        fireResult(read.timerOrFail());
      } else {
        fire(read);
      }
    } catch (MachineFailure e) {
      park(read, e);
    }
  }

  /**
   * Runs the handler for an external call's outcome. If the handler fails, the outcome replaces the
   * call in the log, so that the call is not repeated. It is then retried at once like a timer, and
   * parked if it fails again.
   */
  private void fireResult(TimerRecord result) {
try { runner.fire(result); } catch (MachineFailure e) {
      append(
          new TimerRecord(
              result.id(), result.timer(), clusterTime.read(), result.progress(), null));
    }
  }

  /** Runs a timer's command. The timer is requeued instead if it is no longer due, or holds a message that must wait for an earlier one. */
  private void fire(Read read) {
    TimerIndexEntry due = read.due;
    TimerRecord timer = read.timerOrFail();
TimerIndexEntry stored = TimerIndexEntry.of(timer, due.offset(), due.bytes());
    // Do not fire early if the clock has been set back since the timer became due.
    boolean isEarly =
        due.failures() == 0 && !stored.isEndless() && stored.atMs() > nowMs(stored.kind());
    if (isEarly || runner.isBehind(timer.id(), timer.timer().key())) { timers.move(timer.key(), due, stored); return; }
runner.fire(timer);
  }

  @Override
  public void park(Read read, MachineFailure failure) {
    TimerIndexEntry due = read.due;
    TimerRecord timer = read.timer();
ByteBuffer key = timer == null ? null : timer.key();
    calls.remove(due);
    timers.move(key, due, due.failedAt(clusterTime.read()));
    parked.failed(due, timer, failure);
  }

  /**
   * Retries or discards parked work for an operator. If the payload's type field holds the ID of a
   * cause, the work must have failed with that cause. Returns a reply that says whether the work
   * was found, or null if the request must wait for a log read or a commit.
   */
  public @Nullable ByteBuffer change(MachineCall call) {
    boolean discards = call.operation() == MachineOperation.DISCARD_TIMER;
    require(discards || call.operation() == MachineOperation.RETRY_TIMER, call);
    String name = ParkedWorkEntry.timerKey(call.key());
    ByteBuffer key = TimerRecord.keyOf(call.id(), name);
    if (ExternalCallRecords.isKey(name) && uncommitted.containsKey(key) && exists(key)) {
      // Wait for the commit instead of reporting the call as missing, because the uncommitted
      // record may only count another failed attempt of the same call.
      return null;
    }
    TimerIndexEntry due = uncommitted.containsKey(key) ? null : timers.find(key);
    if (due == null || !matchesOperatorRequest(due, name, call)) { return encodeFoundReply(false); }
if (discards) {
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
    } else if (!timers.isTaken(due)) {
      timers.move(key, due, due.movedTo(0, due.failures()));
    }
    return encodeFoundReply(true);
}

/** Returns whether the entry is the work that the operator means, and may be retried or discarded now. */
private boolean matchesOperatorRequest(TimerIndexEntry due, String timerKey, MachineCall request) {
String displayKey = ParkedWorkEntry.shownKey(timerKey, timers.calls.firstOffsetOf(due.offset()));
boolean isRetry = request.operation() == MachineOperation.RETRY_TIMER;
return request.key().equals(displayKey)
&& (due.failures() > 0 || (isRetry && isDueTimer(due)))
&& parked.index.hasCause(due.offset(), request.message().type())
&& !runner.isBehind(request.id(), request.key());
}

/** Encodes the reply that tells an operator whether the work to retry or discard was found. */
private static ByteBuffer encodeFoundReply(boolean isFound) {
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
    boolean isAwaited;
if (ExternalCallRecords.isCall(work)) { isAwaited = ExternalCallRecords.callOf(work).wantsResult() || runner.attempts().hasHandler(failure); } else {
// A discarded failure is not replaced by another one, or it could never be removed.
isAwaited = !ResultCommand.of(work.requireCommand()).isFailure(); }
    append(isAwaited ? failure : work.endedAs(ExternalCallEnding.DISCARDED));
  }

  /** Returns whether the entry is a timer whose time has come. Scheduled jobs use a retry request to test whether their timer was discarded, so that request must also find a due timer that has not yet failed on this leader. */
  private boolean isDueTimer(TimerIndexEntry due) {
    return !due.isCall() && due.atMs() <= nowMs(due.kind());
  }

  public ByteBuffer list(MachineCall call) {
    require(call.operation() == MachineOperation.LIST_PARKED, call);
    return MachineReply.of(parked.encode());
  }

  /**
   * Rejects a query's operation that was sent as a command, or the reverse, because commands and
   * queries need different permissions.
   */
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

  /** Returns whether a timer or external call is waiting to run, or is due within two seconds. */
  public boolean isDueSoon() {
    return !reads.isEmpty() || calls.isDueBy(clusterTime.read() + SOON_MS) || msToNext() <= SOON_MS;
  }

  /** Returns the time until the next timer is due, or 0 if one is already due. */
  public long msToNext() {
    long least = Long.MAX_VALUE;
    for (TimerIndexEntry.Kind kind : KINDS) {
      least = Math.min(least, timers.nextMs(kind) - nowMs(kind));
    }
    return Math.max(0, least);
  }

  /** Stops firing timers and starting calls when the leader epoch ends, including those that wait for a log read or a load. */
  public void close() {
    isClosed = true;
    calls.close();
    parked.index.clear();
    timers.reset();
  }
}
