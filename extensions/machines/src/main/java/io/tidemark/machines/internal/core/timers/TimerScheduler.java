package io.tidemark.machines.internal.core.timers;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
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
public final class TimerScheduler {
  /** Limits retries, so that a large number of parked timers cannot keep the node busy. */
  private static final int RETRIES_PER_TICK = 100;

  private static final long SOON_MS = SECONDS.toMillis(2);
  private static final List<TimerIndexEntry.Kind> KINDS = List.of(TimerIndexEntry.Kind.values());

  /** Runs the commands of timers. */
  public interface Runner {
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
    this.parked = new ParkedWorkList(context);
    this.throttle = new TimerThrottle(context, log, this::fireDue);
    this.reader = new TimerRecordReader(context, this::handleReadEnded);
  }

  /**
   * Returns whether a timer with this record key exists, taking uncommitted changes into account.
   */
  private boolean exists(ByteBuffer key) {
    Change last = uncommitted.get(key);
    return last == null ? timers.find(key) != null : last.isStart();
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
      appendTombstone(key);
    }
  }

  private void appendTombstone(ByteBuffer key) {
    uncommitted.put(key, new Change(log.append(key, null, List.of(), null), false));
  }

  /**
   * Handles the commit of a timer's record, and forgets the failures of the timer that it replaces.
   *
   * @param replaced the entry that the record has replaced or removed, or null if there was none
   */
  public void handleCommitted(Record record, @Nullable TimerIndexEntry replaced) {
    uncommitted.remove(record.key(), new Change(record.offset(), record.value() != null));
    if (replaced != null) {
      parked.remove(replaced);
    }
  }

  /** Continues with the timers that were waiting for a commit. */
  public void afterApply() {
    if (!reader.isEmpty()) {
      fireDue();
    }
  }

  /** Renews the budget for retries, repeats failed log reads, and fires the timers that are due. */
  public void handleTimePassed() {
    retriesLeft = RETRIES_PER_TICK;
    reader.handleTimePassed();
    fireDue();
  }

  private long nowMs(TimerIndexEntry.Kind kind) {
    return kind == TimerIndexEntry.Kind.TIME ? log.timestamp() : clusterTime.nowMs();
  }

  private void fireDue() {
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

  /** Returns false if the timer has been cancelled or replaced since its read began. */
  private boolean isCurrent(Read read) {
    TimerRecord timer = read.timer();
    return timers.isClaimed(read.indexEntry)
        && (timer == null || !uncommitted.containsKey(timer.recordKey()));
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

  /** Runs a timer's command, and parks the timer if that fails. */
  private void fireOrPark(Read read) {
    try {
      fire(read);
    } catch (MachineFailure e) {
      park(read, e);
    }
  }

  /** Runs a timer's command. The timer is requeued instead if it is no longer due. */
  private void fire(Read read) {
    TimerIndexEntry indexEntry = read.indexEntry;
    TimerRecord timer = read.timerOrThrow();
    TimerIndexEntry stored = TimerIndexEntry.of(timer, indexEntry.offset(), indexEntry.bytes());
    // Do not fire early if the clock has been set back since the timer became due.
    boolean isEarly = indexEntry.failures() == 0 && stored.dueMs() > nowMs(stored.kind());
    if (isEarly) {
      timers.reschedule(timer.recordKey(), indexEntry, stored);
      return;
    }
    runner.fire(timer);
  }

  private void park(Read read, MachineFailure failure) {
    TimerIndexEntry indexEntry = read.indexEntry;
    TimerRecord timer = read.timer();
    ByteBuffer key = timer == null ? null : timer.recordKey();
    timers.reschedule(key, indexEntry, indexEntry.afterFailure(clusterTime.nowMs()));
    parked.recordFailure(indexEntry, timer, failure);
  }

  /**
   * Retries or discards a parked timer for an operator, and returns a reply that says whether the
   * timer was found.
   */
  public ByteBuffer retryOrDiscard(MachineCall request) {
    boolean isDiscard = request.operation() == MachineOperation.DISCARD_TIMER;
    requireExpectedOperation(
        isDiscard || request.operation() == MachineOperation.RETRY_TIMER, request);
    ByteBuffer key = TimerRecord.recordKeyOf(request.id(), request.key());
    TimerIndexEntry indexEntry = uncommitted.containsKey(key) ? null : timers.find(key);
    if (indexEntry == null) {
      return encodeFoundReply(false);
    }
    // Scheduled jobs use a retry request to test whether their timer was discarded, so that request
    // must also find a due timer that has not yet failed on this leader.
    boolean isDue = indexEntry.dueMs() <= nowMs(indexEntry.kind());
    if (indexEntry.failures() == 0 && (isDiscard || !isDue)) {
      return encodeFoundReply(false);
    }
    if (isDiscard) {
      appendTombstone(key);
      context.warn(
          "discards the parked timer '%s' of state machine '%s' on request"
              .formatted(request.key(), request.id()));
    } else if (!timers.isClaimed(indexEntry)) {
      timers.reschedule(key, indexEntry, indexEntry.rescheduled(0, indexEntry.failures()));
    }
    return encodeFoundReply(true);
  }

  /** Encodes the reply that tells an operator whether the timer to retry or discard was found. */
  private static ByteBuffer encodeFoundReply(boolean isFound) {
    return MachineReply.encodeSuccess(
        new Payload(String.valueOf(isFound), LengthPrefixedList.EMPTY));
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

  /** Returns when the next delay ends, in monotonic cluster time. */
  public long nextDelayEndMs() {
    return timers.nextDueMs(TimerIndexEntry.Kind.DELAY);
  }

  /** Returns whether a timer is waiting to run, or is due within two seconds. */
  public boolean hasWorkDueSoon() {
    return !reader.isEmpty() || msToNextTimer() <= SOON_MS;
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
   * Stops firing timers when the leader epoch ends, including those that wait for a log read or a
   * load.
   */
  public void close() {
    isClosed = true;
    timers.reset();
  }
}
