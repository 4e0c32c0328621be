package io.tidemark.machines.internal.core.timers;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts.Outcome;
import io.tidemark.machines.internal.core.timers.TimerRecordReader.Read;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a partition's leader attempts its state machines' external calls (side effects such
 * as HTTP requests). A call starts only after its record is committed. Its outcome goes to {@link
 * TimerScheduler}, which runs the handler or schedules a retry (E8 to E11). An instance lives for
 * one leader epoch.
 *
 * <p>Each Java class of call, such as {@code ChargeCard}, has its own queues for first attempts and
 * retries, so one failing service does not delay the others. Only calls that can start soon are
 * read into memory.
 *
 * <p>Invariant: an outcome is ignored if its call has been cancelled or replaced, even by a record
 * that is not yet committed.
 */
final class ExternalCallScheduler {
  /**
   * Each queue may hold this many bytes of calls even if memory is full, because calls must finish
   * to free memory.
   */
  private static final int GUARANTEED_BYTES = 128 << 10;

  private static final int CALL_OVERHEAD_BYTES = 600;

  /**
   * How many calls a window allows beyond the concurrency limit, so that new attempts can start
   * while earlier outcomes are being committed.
   */
  private static final int MAX_COMMITTING_CALLS = 64;

  /** Runs the functions of calls. */
  interface Runner {
    ExternalCallAttempts attempts();

    /** Reports that this node cannot run a call, so that a replica that can may take over (M15). */
    default void reportUnableToRun(MachineFailure failure) {}
  }

  /**
   * The operations of the timer scheduler, which writes the calls' records and handles their
   * outcomes.
   */
  interface Owner {
    /**
     * Returns whether the timer or call is still being processed, and has been neither cancelled
     * nor replaced.
     */
    boolean isCurrent(Read read);

    /** Returns the current time on the clock that this kind of timer uses. */
    long nowMs(TimerIndexEntry.Kind kind);

    /**
     * Runs the handler of a result or a failure, whose effects commit with the call's removal (E9).
     */
    void deliverOutcome(TimerIndexEntry indexEntry, TimerRecord result);

    /** Appends a record that need not commit atomically with any other, and returns its offset. */
    long appendAlone(TimerRecord change);

    /** Shows a failed call as parked, and queues it for the retry time in its record. */
    void scheduleRetry(
        TimerIndexEntry indexEntry, TimerRecord call, List<SerializedThrowable> thrown);

    /**
     * Reschedules a timer or call that could not run, with a backoff, and lists its failure for
     * operators.
     */
    void park(Read read, MachineFailure failure);

    /** Fires the timers and starts the external calls that are due. */
    void fireDue();
  }

  /**
   * Limits the calls of one queue that have been read but whose outcomes are not committed. A
   * leader isolated by a network partition thus soon stops making calls that its successor will
   * repeat.
   */
  private static final class Window {
    /** Stays 1 until the first call has been read and its concurrency limit is known. */
    private int limit = 1;

    private int calls;
    private long bytes;
  }

  private static final class InFlightCall {
    private final TimerIndexEntry indexEntry;

    /** The call's attempt, or null until the call's record has been read. */
    private ExternalCallAttempts.@Nullable Attempt attempt;

    /** The offset of the record that stores the attempt's failure, or −1. */
    private long failureOffset = -1;

    private List<SerializedThrowable> thrown = List.of();

    InFlightCall(TimerIndexEntry indexEntry) {
      this.indexEntry = indexEntry;
    }

    ExternalCallAttempts.Attempt requireAttempt() {
      if (attempt == null) {
        throw new IllegalStateException("a call that has been started must have an attempt");
      }
      return attempt;
    }
  }

  private final ReplicatedStateContext context;
  private final Owner owner;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reader;
  private final List<Window> windows = new ArrayList<>();

  /** The calls in progress, by the offset of their record. */
  private final Map<Long, InFlightCall> inFlightCalls = new HashMap<>();

  private final FormerLeaderPoll formerLeaders;

  /** Calls below this offset were inherited from former leaders. */
  private final long firstOwnOffset;

  private int lastQueueIndex;

  ExternalCallScheduler(
      ReplicatedStateContext context,
      Owner owner,
      MachineTimers timers,
      Runner runner,
      long firstOwnOffset) {
    this.firstOwnOffset = firstOwnOffset;
    this.formerLeaders = new FormerLeaderPoll(context, timers.formerAttempts, owner::fireDue);
    this.context = context;
    this.owner = owner;
    this.timers = timers;
    this.runner = runner;
    this.reader = new TimerRecordReader(context, it -> owner.fireDue());
  }

  /**
   * Starts to read the records of the calls that are due, and starts the calls whose records have
   * been read.
   */
  void startDueCalls(long nowMs) {
    readDueCalls(nowMs);
    for (Read read = reader.peekCompleted(); read != null; read = reader.peekCompleted()) {
      reader.removeFirst();
      startCall(read);
      readDueCalls(nowMs);
    }
    formerLeaders.poll();
  }

  private int queueCount() {
    return 2 * timers.calls.classCount();
  }

  /** Starts to read the records of due calls, serving the queues in round-robin order. */
  private void readDueCalls(long nowMs) {

    for (int idleQueues = 0; idleQueues < queueCount() && reader.canStartRead(); ) {
      lastQueueIndex = (lastQueueIndex + 1) % queueCount();
      TimerIndexEntry indexEntry = peekDue(lastQueueIndex, nowMs);
      if (indexEntry == null) {
        idleQueues++;
      } else {
        idleQueues = 0;
        markInFlight(indexEntry);
        reader.start(indexEntry, timers.shortTimerCache.remove(indexEntry.offset()));
      }
    }
  }

  /** Removes a call from its queue, and counts it against that queue's limit of calls in flight. */
  private void markInFlight(TimerIndexEntry indexEntry) {
    timers.claim(indexEntry);
    inFlightCalls.put(indexEntry.offset(), new InFlightCall(indexEntry));
    adjustWindow(indexEntry, 1);
  }

  /**
   * Returns the queue's first call if it is due by {@code byMs} and the queue's limit of calls in
   * flight allows it, or null.
   */
  private @Nullable TimerIndexEntry peekDue(int queueIndex, long byMs) {
    Window window = windowOf(queueIndex);
    boolean hasRoom =
        window.calls < window.limit
            && (window.bytes < GUARANTEED_BYTES || timers.hasMemoryFor(window.bytes));
    TimerIndexEntry first = hasRoom ? timers.firstCall(queueIndex) : null;
    return first != null && first.dueMs() <= byMs ? first : null;
  }

  /** Returns the counters that limit a queue's calls in flight, creating them if necessary. */
  private Window windowOf(int queueIndex) {
    while (windows.size() <= queueIndex) {
      windows.add(new Window());
    }
    return windows.get(queueIndex);
  }

  /**
   * Adds a call to its queue's count and size of calls in flight, or subtracts it if {@code delta}
   * is −1.
   */
  private void adjustWindow(TimerIndexEntry indexEntry, int delta) {
    long bytes = delta * ((long) CALL_OVERHEAD_BYTES + indexEntry.bytes());
    windowOf(indexEntry.callQueueIndex()).calls += delta;
    windowOf(indexEntry.callQueueIndex()).bytes += bytes;
    timers.adjustHeapBytes(bytes);
  }

  /**
   * Starts a call whose record has been read. A call that has failed before waits for its retry
   * time, and a call from an earlier leader epoch waits until the former leaders have been polled.
   */
  private void startCall(Read read) {
    InFlightCall inFlight = inFlightCalls.get(read.indexEntry.offset());
    if (inFlight == null || !isCurrent(inFlight, read)) {
      return;
    }
    try {
      inFlight.attempt = runner.attempts().newAttempt(read.timerOrThrow());
    } catch (MachineFailure e) {
      runner.reportUnableToRun(e);
      owner.park(read, e);
      return;
    }
    windowOf(read.indexEntry.callQueueIndex()).limit =
        inFlight.requireAttempt().policy.concurrency() + MAX_COMMITTING_CALLS;
    TimerRecord call = read.timerOrThrow();
    ExternalCallProgress progress = call.requireProgress();
    if (progress.hasFailed() && !isRetryDue(read)) {
      // This release may have the failure handler that an earlier release lacked.
      if (!deliverIfFinal(inFlight, progress.requireLastFailure())) {
        owner.scheduleRetry(read.indexEntry, call, List.of());
      }
    } else if (read.indexEntry.offset() >= firstOwnOffset) {
      launchAttempt(inFlight, read);
    } else {
      // A former leader may already have made this call, so check before repeating it.
      formerLeaders.add(
          new FormerLeaderAttempts.CallRef(read.indexEntry.offset(), progress.callId()),
          outcome -> {
            if (outcome == null) {
              launchAttempt(inFlight, read);
            } else {
              handleOutcome(inFlight, read, outcome);
            }
          });
    }
  }

  /**
   * Returns whether the call is still in flight, and has been neither cancelled, replaced nor
   * rescheduled.
   */
  private boolean isCurrent(InFlightCall inFlight, Read read) {
    return inFlight.equals(inFlightCalls.get(read.indexEntry.offset()))
        && inFlight.indexEntry.equals(read.indexEntry)
        && owner.isCurrent(read);
  }

  /**
   * Returns whether a failed call may be attempted now. A new leader finds such calls in the queue
   * of first attempts, and must move them to the queue of retries before they run.
   */
  private boolean isRetryDue(Read read) {
    return read.indexEntry.isRetryRequested()
        || (read.indexEntry.failures() > 0
            && read.timerOrThrow().requireProgress().retryAtMs() <= nowMs());
  }

  private long nowMs() {
    return owner.nowMs(TimerIndexEntry.Kind.RETRY);
  }

  /** Submits the call's attempt, and has its outcome handled on the partition's thread. */
  private void launchAttempt(InFlightCall inFlight, Read read) {
    Consumer<Outcome> callback =
        outcome -> {
          handleOutcome(inFlight, read, outcome);
          owner.fireDue();
        };
    context.launch(
        partitionThread ->
            inFlight
                .requireAttempt()
                .start(outcome -> partitionThread.accept(() -> callback.accept(outcome))));
  }

  /**
   * Handles an attempt's result or failure, unless the call has been cancelled or replaced. A
   * successful call whose result is not needed just gets its tombstone.
   */
  private void handleOutcome(InFlightCall inFlight, Read read, Outcome outcome) {
    if (!isCurrent(inFlight, read)) {
      return;
    }
    TimerRecord call = read.timerOrThrow();
    StoredFailure failure = ResultCommand.decodeFailure(outcome.reply());
    if (failure != null) {
      inFlight.thrown = outcome.thrown();
      handleFailure(inFlight, failure);
    } else if (ExternalCallRecords.callOf(call).wantsResult()) {
      handleSuccess(inFlight, ExternalCallRecords.resultTimerOf(call, outcome.reply(), nowMs()));
    } else {
      owner.appendAlone(call.tombstone(ExternalCallEnding.RESULT));
    }
  }

  /**
   * Passes a call's result to the state machine's handler, or fails the call if the result does not
   * fit into a record. It must fit, because it is stored if the handler fails.
   */
  private void handleSuccess(InFlightCall inFlight, TimerRecord result) {
    long bytes = result.sizeInBytes();
    if (bytes <= context.maxBytes()) {
      owner.deliverOutcome(inFlight.indexEntry, result);
    } else {
      handleFailure(
          inFlight,
          inFlight
              .requireAttempt()
              .call
              .requireProgress()
              .resultTooLargeFailure(bytes, context.maxBytes()));
    }
  }

  /**
   * Passes a final failure to the state machine's handler if there is one, and otherwise appends
   * the call again with its failure.
   */
  private void handleFailure(InFlightCall inFlight, StoredFailure failure) {
    if (!deliverIfFinal(inFlight, failure)) {
      inFlight.failureOffset =
          owner.appendAlone(
              ExternalCallRecords.afterFailure(
                  inFlight.requireAttempt().call,
                  inFlight.indexEntry.offset(),
                  failure,
                  inFlight.requireAttempt().policy,
                  nowMs()));
    }
  }

  /**
   * Passes a final failure to its handler. Returns false if the call remains pending, because it
   * will be retried or has no failure handler.
   */
  private boolean deliverIfFinal(InFlightCall inFlight, StoredFailure failure) {
    if (!failure.isFinal()) {
      return false;
    }
    TimerRecord result =
        ExternalCallRecords.resultTimerOf(
            inFlight.requireAttempt().call, ResultCommand.encodeFailure(failure), nowMs());
    boolean hasHandler = runner.attempts().hasHandler(result);
    if (hasHandler) {
      owner.deliverOutcome(inFlight.indexEntry, result);
    }
    return hasHandler;
  }

  /**
   * Stops tracking a call that a committed record has replaced or removed. If that record stores
   * the call's failed attempt, the retry is scheduled.
   */
  void handleReplaced(TimerIndexEntry replaced, Record record) {
    InFlightCall inFlight = inFlightCalls.get(replaced.offset());
    remove(replaced);
    if (inFlight != null && inFlight.failureOffset == record.offset()) {
      TimerIndexEntry replacement =
          requireNonNull(timers.find(record.requireKey()), "the record has just been indexed");
      owner.scheduleRetry(replacement, TimerRecord.read(record.requireValue()), inFlight.thrown);
    }
  }

  /** Stops tracking a call, which makes room in the window for the next call of its queue. */
  void remove(TimerIndexEntry indexEntry) {
    InFlightCall inFlight = inFlightCalls.remove(indexEntry.offset());
    if (inFlight != null) {
      adjustWindow(inFlight.indexEntry, -1);
      formerLeaders.remove(indexEntry.offset());
      if (inFlight.attempt != null) {
        inFlight.attempt.release();
      }
    }
  }

  /** Retries the failed reads of calls' records. */
  void handleTimePassed() {
    reader.handleTimePassed();
  }

  /** Returns when the next backoff ends, in monotonic cluster time. */
  long nextRetryMs() {
    long earliestMs = NEVER;
    for (int queueIndex = 0; queueIndex < queueCount(); queueIndex++) {
      TimerIndexEntry first = timers.firstCall(queueIndex);
      if (first != null && first.failures() > 0 && !first.isNeverDue()) {
        earliestMs = Math.min(earliestMs, first.dueMs());
      }
    }
    return earliestMs;
  }

  /**
   * Returns whether a call can start by the given time, or is waiting for its record or for a
   * former leader's response.
   */
  boolean isDueBy(long timeMs) {
    for (int queueIndex = 0; queueIndex < queueCount(); queueIndex++) {
      if (peekDue(queueIndex, timeMs) != null) {
        return true;
      }
    }
    return !reader.isEmpty() || !formerLeaders.isEmpty();
  }

  /**
   * Withdraws the waiting attempts when the leader epoch ends. Attempts that have started are kept,
   * so that the next leader can request their outcomes.
   */
  void close() {
    for (InFlightCall inFlight : List.copyOf(inFlightCalls.values())) {
      if (inFlight.attempt != null && !inFlight.attempt.withdraw()) {
        timers.formerAttempts.add(inFlight.indexEntry.offset(), inFlight.attempt);
        inFlight.attempt = null;
      }
      remove(inFlight.indexEntry);
    }
  }
}
