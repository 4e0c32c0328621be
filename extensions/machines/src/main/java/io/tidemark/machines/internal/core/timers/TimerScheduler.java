package io.tidemark.machines.internal.core.timers;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.state.RecordLookup;
import io.tidemark.machines.internal.core.timers.TimerRecordReader.Read;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
    /**
     * Returns whether timers may fire now. They wait while the disk is full, a restore from a
     * backup is unfinished, or too much of the log is uncommitted.
     */
    boolean mayFire();

    /** Returns whether the timer can fire now. Otherwise its state machine starts to load. */
    boolean ensureLoaded(TimerRecord timer);

    /**
     * Runs {@code callback} once the timer's state machine is loaded. Returns false, and never runs
     * the callback, if no load can be started.
     */
    boolean runAfterLoad(TimerRecord timer, Runnable callback);

    /**
     * Appends the timer's cancellation together with the effects of its command.
     *
     * @throws MachineFailure if the command fails, in which case nothing has changed
     */
    void fire(TimerRecord timer);

    /** Returns whether the timer is a message that must wait for an earlier one (E6). */
    default boolean isBehindEarlierMessage(String machineId, String key) {
      return false;
    }

    /**
     * Advances the queue of a received message that an operator has discarded, and notifies a state
     * machine that awaits its result. Records that this appends commit atomically with the discard.
     */
    default void handleMessageDiscarded(TimerRecord message) {}
  }

  private record Change(long offset, boolean isStart) {}

  public final ParkedWorkList parked;
  private final TimerThrottle throttle;
  private final ReplicatedStateContext context;
  private final ReplicatedStateLog log;
  private final MonotonicClusterTime clusterTime;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reader;
  private final ExternalCallScheduler calls;
  private final RecordLookup lookup;

  /** The latest uncommitted change of each timer. */
  private final Map<ByteBuffer, Change> uncommitted = new HashMap<>();

  private int nextKindIndex;
  private int retriesLeft;
  private boolean isAwaitingLoad;
  private boolean isClosed;

  public TimerScheduler(
      ReplicatedStateContext context,
      ReplicatedStateLog log,
      MonotonicClusterTime clusterTime,
      MachineTimers timers,
      Runner runner) {
    this.context = context;
    this.log = log;
    this.clusterTime = clusterTime;
    this.timers = timers;
    this.runner = runner;
    this.parked = new ParkedWorkList(context, timers);
    this.throttle = new TimerThrottle(context, log, this::fireDue);
    this.reader = new TimerRecordReader(context, this::handleReadEnded);
    this.calls = new ExternalCallScheduler(context, this, timers, runner, log.nextOffset());
    this.lookup = new RecordLookup(context);
  }

  /**
   * Returns whether a timer with this record key exists, taking uncommitted changes into account.
   */
  private boolean exists(ByteBuffer key) {
    Change last = uncommitted.get(key);
    return last == null ? timers.find(key) != null : last.isStart();
  }

  /** Returns whether the record starts an external call without replacing a pending one. */
  public boolean addsCall(TimerRecord change) {
    return ExternalCallRecords.isCall(change) && !exists(change.recordKey());
  }

  /**
   * Fails a command that would silently replace a pending external call, including a call that the
   * same command has made (E10).
   */
  public void requireUnusedCallKeys(List<TimerRecord> changes) {
    Map<String, Boolean> pending = new HashMap<>();
    for (TimerRecord change : changes) {
      boolean isCall = ExternalCallRecords.isCall(change);
      Boolean isPendingInThisCommand = pending.put(change.timer().key(), isCall);
      if (isCall
          && (isPendingInThisCommand == null
              ? exists(change.recordKey())
              : isPendingInThisCommand)) {
        throw new MachineFailure(
            ErrorCode.HANDLER_FAILED,
            "an external call with the key '%.50s' is still pending. To make both calls, use call(request) without a key. To cancel the pending call, use replaceCall"
                .formatted(ExternalCallRecords.callKeyOf(change.timer().key())));
      }
    }
  }

  /**
   * Throws if the changes increase the number of timers and there is no memory for the increase.
   */
  public void requireMemory(List<TimerRecord> changes) {
    Map<ByteBuffer, Boolean> existsAfterChanges = new HashMap<>();
    changes.forEach(it -> existsAfterChanges.put(it.recordKey(), it.timer().command() != null));
    int additionalTimers = 0;
    for (Map.Entry<ByteBuffer, Boolean> entry : existsAfterChanges.entrySet()) {
      additionalTimers += Boolean.compare(entry.getValue(), exists(entry.getKey()));
    }
    if (additionalTimers > 0) {
      timers.requireMemory(additionalTimers + uncommitted.size());
    }
  }

  /**
   * Appends a timer's start or cancellation. Either replaces an existing timer with the same key,
   * even a parked one.
   */
  public void append(TimerRecord change) {
    ByteBuffer key = change.recordKey();
    if (change.timer().command() != null) {
      long offset = log.append(key, change.encodeValue(), MachineRecords.STANDALONE_HEADERS, null);
      uncommitted.put(key, new Change(offset, true));
      timers.shortTimerCache.offer(offset, change);
    } else if (exists(key)) {
      appendTombstone(key, change.ending() == null ? List.of() : change.ending().headers());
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

  private void appendTombstone(ByteBuffer key, List<Header> headers) {
    uncommitted.put(key, new Change(log.append(key, null, headers, null), false));
  }

  /**
   * Handles the commit of a timer's record, and forgets the failures and the attempt of the work
   * that it replaces.
   *
   * @param replaced the entry that the record has replaced or removed, or null if there was none
   */
  public void handleCommitted(Record record, @Nullable TimerIndexEntry replaced) {
    uncommitted.remove(record.key(), new Change(record.offset(), record.value() != null));
    if (replaced != null) {
      parked.remove(replaced);
      calls.handleReplaced(replaced, record);
    }
  }

  /**
   * Starts newly committed external calls, and continues with the timers that were waiting for a
   * commit.
   */
  public void afterApply() {
    if (!reader.isEmpty() || timers.callAndResultCount() > 0) {
      fireDue();
    }
  }

  /** Renews the budget for retries, repeats failed log reads, and fires the timers that are due. */
  public void handleTimePassed() {
    retriesLeft = RETRIES_PER_TICK;
    reader.handleTimePassed();
    calls.handleTimePassed();
    lookup.handleTimePassed();
    fireDue();
  }

  @Override
  public long nowMs(TimerIndexEntry.Kind kind) {
    return kind == TimerIndexEntry.Kind.TIME ? log.timestamp() : clusterTime.nowMs();
  }

  @Override
  public void fireDue() {
    if (isClosed || !runner.mayFire()) {
      return;
    }
    boolean canContinue = !isAwaitingLoad;
    readDueTimers();
    while (canContinue) {
      Read first = reader.peekCompleted();
      if (first == null || !throttle.canFireMore()) {
        break;
      }
      canContinue = tryToFire(first);
      readDueTimers();
    }
    calls.startDueCalls(clusterTime.nowMs());
  }

  /**
   * Starts to read the records of due timers. Delays, wall-clock timers and retries take turns, so
   * that a burst of one kind cannot starve the others.
   */
  private void readDueTimers() {
    for (int idleKinds = 0; idleKinds < KINDS.size() && reader.canStartRead(); ) {
      TimerIndexEntry.Kind kind = KINDS.get(nextKindIndex);
      nextKindIndex = (nextKindIndex + 1) % KINDS.size();
      idleKinds++;
      if (timers.nextDueMs(kind) <= nowMs(kind)
          && (kind != TimerIndexEntry.Kind.RETRY || retriesLeft-- > 0)) {
        TimerIndexEntry indexEntry = timers.claim(kind);
        TimerRecord cachedRecord = timers.shortTimerCache.remove(indexEntry.offset());
        reader.start(indexEntry, cachedRecord);
        if (cachedRecord != null) {
          runner.ensureLoaded(cachedRecord);
        }
        idleKinds = 0;
      }
    }
  }

  /**
   * Starts to load the state machine of a timer whose record has been read, and fires the timers
   * that are ready.
   */
  private void handleReadEnded(Read read) {
    TimerRecord timer = read.timer();
    if (!isClosed && timer != null) {
      runner.ensureLoaded(timer);
    }
    fireDue();
  }

  @Override
  public boolean isCurrent(Read read) {
    TimerRecord timer = read.timer();
    return timers.isClaimed(read.indexEntry)
        && (timer == null || !uncommitted.containsKey(timer.recordKey()));
  }

  /** Queues an external call's result to fire like a timer, using the call's index entry (E9). */
  @Override
  public void deliverOutcome(TimerIndexEntry indexEntry, TimerRecord result) {
    reader.start(indexEntry, result);
    runner.ensureLoaded(result);
  }

  @Override
  public void scheduleRetry(
      TimerIndexEntry indexEntry, TimerRecord call, List<SerializedThrowable> thrown) {
    StoredFailure failure = call.requireProgress().requireLastFailure();
    TimerIndexEntry retry = indexEntry.rescheduled(call.requireProgress().retryAtMs(), 1);
    calls.remove(indexEntry);
    timers.shortTimerCache.remove(indexEntry.offset());
    timers.reschedule(call.recordKey(), indexEntry, retry);
    String advice =
        failure.isFinal()
            ? ". No further attempt follows: retry or discard the call, or deploy an onFailure handler"
            : "";
    parked.recordFailure(
        retry,
        call,
        new MachineFailure(ErrorCode.HANDLER_FAILED, failure.message() + advice, null, thrown));
  }

  /**
   * Processes the first timer in line. Returns false if it, and therefore all later timers, must
   * wait for its state machine to load.
   */
  private boolean tryToFire(Read read) {
    TimerRecord timer = read.timer();
    if (isCurrent(read)) {
      if (timer != null && !runner.ensureLoaded(timer)) {
        isAwaitingLoad = runner.runAfterLoad(timer, this::handleLoaded);
        return false;
      }
      throttle.run(() -> fireOrPark(read));
    }
    reader.removeFirst();
    return true;
  }

  /**
   * Fires the first timer as soon as its state machine is loaded, because the state machine could
   * be passivated again before the next time slice.
   */
  private void handleLoaded() {
    isAwaitingLoad = false;
    if (!isClosed && runner.mayFire()) {
      tryToFire(
          requireNonNull(reader.peekCompleted(), "the timer stays first in line during the load"));
      fireDue();
    }
  }

  /**
   * Runs a timer's command or the handler of a call's outcome, and parks the timer if that fails.
   */
  private void fireOrPark(Read read) {
    try {
      if (read.indexEntry.isCall()) {
        fireResult(read.timerOrThrow());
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
    try {
      runner.fire(result);
    } catch (MachineFailure e) {
      append(
          new TimerRecord(
              result.machineId(), result.timer(), clusterTime.nowMs(), result.progress(), null));
    }
  }

  /**
   * Runs a timer's command. The timer is requeued instead if it is no longer due, or holds a
   * message that must wait for an earlier one.
   */
  private void fire(Read read) {
    TimerIndexEntry indexEntry = read.indexEntry;
    TimerRecord timer = read.timerOrThrow();
    TimerIndexEntry stored = TimerIndexEntry.of(timer, indexEntry.offset(), indexEntry.bytes());
    // Do not fire early if the clock has been set back since the timer became due.
    boolean isEarly =
        indexEntry.failures() == 0 && !stored.isNeverDue() && stored.dueMs() > nowMs(stored.kind());
    if (isEarly || runner.isBehindEarlierMessage(timer.machineId(), timer.timer().key())) {
      timers.reschedule(timer.recordKey(), indexEntry, stored);
      return;
    }
    runner.fire(timer);
  }

  @Override
  public void park(Read read, MachineFailure failure) {
    TimerIndexEntry indexEntry = read.indexEntry;
    TimerRecord timer = read.timer();
    ByteBuffer key = timer == null ? null : timer.recordKey();
    calls.remove(indexEntry);
    timers.reschedule(key, indexEntry, indexEntry.afterFailure(clusterTime.nowMs()));
    parked.recordFailure(indexEntry, timer, failure);
  }

  /**
   * Retries or discards parked work for an operator. If the payload's type field holds the ID of a
   * cause, the work must have failed with that cause. Returns a reply that says whether the work
   * was found, or null if the request must wait for a log read or a commit.
   */
  public @Nullable ByteBuffer retryOrDiscard(MachineCall request) {
    boolean isDiscard = request.operation() == MachineOperation.DISCARD_TIMER;
    requireExpectedOperation(
        isDiscard || request.operation() == MachineOperation.RETRY_TIMER, request);
    String timerKey = ParkedWorkEntry.timerKeyOf(request.key());
    ByteBuffer key = TimerRecord.recordKeyOf(request.id(), timerKey);
    if (ExternalCallRecords.isCallKey(timerKey) && uncommitted.containsKey(key) && exists(key)) {
      // Wait for the commit instead of reporting the call as missing, because the uncommitted
      // record may only count another failed attempt of the same call.
      return null;
    }
    TimerIndexEntry indexEntry = uncommitted.containsKey(key) ? null : timers.find(key);
    if (indexEntry == null || !matchesOperatorRequest(indexEntry, timerKey, request)) {
      return encodeFoundReply(false);
    }
    if (isDiscard) {
      if (ExternalCallRecords.isCallKey(timerKey)
          || timerKey.startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
        List<ByteBuffer> values = lookup.tryRead(List.of(indexEntry.offset()));
        if (values == null) {
          return null;
        }
        discard(TimerRecord.read(values.get(0)));
      } else {
        appendTombstone(key, ExternalCallEnding.DISCARDED.headers());
      }
      context.warn(
          "discards the parked %s of state machine '%s' on request"
              .formatted(ParkedWorkEntry.describeKey(request.key()), request.id()));
    } else if (!timers.isClaimed(indexEntry)) {
      timers.reschedule(key, indexEntry, indexEntry.rescheduled(0, indexEntry.failures()));
    }
    return encodeFoundReply(true);
  }

  /**
   * Returns whether the entry is the work that the operator means, and may be retried or discarded
   * now.
   */
  private boolean matchesOperatorRequest(
      TimerIndexEntry indexEntry, String timerKey, MachineCall request) {
    String displayKey =
        ParkedWorkEntry.displayKey(timerKey, timers.calls.firstOffsetOf(indexEntry.offset()));
    boolean isRetry = request.operation() == MachineOperation.RETRY_TIMER;
    return request.key().equals(displayKey)
        && (indexEntry.failures() > 0 || (isRetry && isDueTimer(indexEntry)))
        && parked.index.hasCause(indexEntry.offset(), request.message().type())
        && !runner.isBehindEarlierMessage(request.id(), request.key());
  }

  /** Encodes the reply that tells an operator whether the work to retry or discard was found. */
  private static ByteBuffer encodeFoundReply(boolean isFound) {
    return MachineReply.encodeSuccess(
        new Payload(String.valueOf(isFound), LengthPrefixedList.EMPTY));
  }

  /** Discards parked work. A state machine that awaits its result gets a failure instead (E18). */
  private void discard(TimerRecord work) {
    if (work.progress() == null) {
      append(work.tombstone(ExternalCallEnding.DISCARDED));
      if (work.timer().key().startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
        runner.handleMessageDiscarded(work);
      }
      return;
    }
    TimerRecord failure =
        ExternalCallRecords.resultTimerOf(
            work,
            ResultCommand.encodeFailure(work.progress().discardFailure()),
            clusterTime.nowMs());
    boolean isAwaited;
    if (ExternalCallRecords.isCall(work)) {
      isAwaited =
          ExternalCallRecords.callOf(work).wantsResult() || runner.attempts().hasHandler(failure);
    } else {
      // A discarded failure is not replaced by another one, or it could never be removed.
      isAwaited = !ResultCommand.decode(work.requireCommand()).isFailure();
    }
    append(isAwaited ? failure : work.tombstone(ExternalCallEnding.DISCARDED));
  }

  /**
   * Returns whether the entry is a timer whose time has come. Scheduled jobs use a retry request to
   * test whether their timer was discarded, so that request must also find a due timer that has not
   * yet failed on this leader.
   */
  private boolean isDueTimer(TimerIndexEntry indexEntry) {
    return !indexEntry.isCall() && indexEntry.dueMs() <= nowMs(indexEntry.kind());
  }

  public ByteBuffer listParkedWork(MachineCall request) {
    requireExpectedOperation(request.operation() == MachineOperation.LIST_PARKED, request);
    return MachineReply.encodeSuccess(parked.encode());
  }

  /**
   * Rejects a query's operation that was sent as a command, or the reverse, because commands and
   * queries need different permissions.
   */
  private static void requireExpectedOperation(boolean isExpected, MachineCall request) {
    if (!isExpected) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST, request.operation() + " came in the wrong kind of request");
    }
  }

  /** Returns when the next delay or external call backoff ends, in monotonic cluster time. */
  public long nextDelayEndMs() {
    return Math.min(timers.nextDueMs(TimerIndexEntry.Kind.DELAY), calls.nextRetryMs());
  }

  /** Returns whether a timer or external call is waiting to run, or is due within two seconds. */
  public boolean hasWorkDueSoon() {
    return !reader.isEmpty()
        || calls.isDueBy(clusterTime.nowMs() + SOON_MS)
        || msToNextTimer() <= SOON_MS;
  }

  /** Returns the time until the next timer is due, or 0 if one is already due. */
  public long msToNextTimer() {
    long minMs = Long.MAX_VALUE;
    for (TimerIndexEntry.Kind kind : KINDS) {
      minMs = Math.min(minMs, timers.nextDueMs(kind) - nowMs(kind));
    }
    return Math.max(0, minMs);
  }

  /**
   * Stops firing timers and starting calls when the leader epoch ends, including those that wait
   * for a log read or a load.
   */
  public void close() {
    isClosed = true;
    calls.close();
    parked.index.clear();
    timers.reset();
  }
}
