package io.tidemark.machine.internal.core.timers;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.call.ExternalCallProgress;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.SerializedThrowable;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts.Outcome;
import io.tidemark.machine.internal.core.timers.TimerRecordReader.Read;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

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
  private static final int ASSURED_BYTES = 128 << 10;

  private static final int FLIGHT_BYTES = 600;

  /**
   * How many calls a window allows beyond the concurrency limit, so that new attempts can start
   * while earlier outcomes are being committed.
   */
  private static final int COMMITTING = 64;

  /** Runs the functions of calls. */
  interface Runner {
    ExternalCallAttempts attempts();

    /** Reports that this node cannot run a call, so that a replica that can may take over (M15). */
    default void cannotAttempt(MachineFailure failure) {}
  }

  /** The operations of the timer scheduler, which writes the calls' records and handles their outcomes. */
  interface Owner {
    /** Returns whether the timer or call is still being processed, and has been neither cancelled nor replaced. */
    boolean isCurrent(Read read);

    /** Returns the current time on the clock that this kind of timer uses. */
    long nowMs(TimerIndexEntry.Kind kind);

    /**
     * Runs the handler of a result or a failure, whose effects commit with the call's removal (E9).
     */
    void deliver(TimerIndexEntry due, TimerRecord result);

    /** Appends a record that need not commit atomically with any other, and returns its offset. */
    long appendAlone(TimerRecord change);

    /** Shows a failed call as parked, and queues it for the retry time in its record. */
    void awaitRetry(TimerIndexEntry due, TimerRecord call, List<SerializedThrowable> thrown);

    /** Reschedules a timer or call that could not run, with a backoff, and lists its failure for operators. */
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
    private final TimerIndexEntry due;

    /** The call's attempt, or null until the call's record has been read. */
    private ExternalCallAttempts.@Nullable Attempt attempt;

    /** The offset of the record that stores the attempt's failure, or −1. */
    private long failureOffset = -1;

    private List<SerializedThrowable> thrown = List.of();

    InFlightCall(TimerIndexEntry due) {
      this.due = due;
    }

ExternalCallAttempts.Attempt requireAttempt() {
if (attempt == null) { throw new IllegalStateException("a call that has been started must have an attempt"); }
return attempt;
}
  }

  private final ReplicatedStateContext host;
  private final Owner owner;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reads;
  private final List<Window> windows = new ArrayList<>();

  /** The calls in progress, by the offset of their record. */
  private final Map<Long, InFlightCall> flights = new HashMap<>();

  private final FormerLeaderPoll formerLeaders;

  /** Calls below this offset were inherited from former leaders. */
  private final long firstOwnOffset;

  private int lastQueue;

  ExternalCallScheduler(
      ReplicatedStateContext host,
      Owner owner,
      MachineTimers timers,
      Runner runner,
      long firstOwnOffset) {
    this.firstOwnOffset = firstOwnOffset;
    this.formerLeaders = new FormerLeaderPoll(host, timers.formerAttempts, owner::fireDue);
    this.host = host;
    this.owner = owner;
    this.timers = timers;
    this.runner = runner;
    this.reads = new TimerRecordReader(host, it -> owner.fireDue());
  }

  /** Starts to read the records of the calls that are due, and starts the calls whose records have been read. */
  void startDue(long nowMs) {
    readDue(nowMs);
    for (Read read = reads.first(); read != null; read = reads.first()) {
      reads.removeFirst();
      attempt(read);
      readDue(nowMs);
    }
    formerLeaders.advance();
  }

  private int queues() {
    return 2 * timers.calls.classes();
  }

  /** Starts to read the records of due calls, serving the queues in round-robin order. */
  private void readDue(long nowMs) {

    for (int idle = 0; idle < queues() && reads.hasRoom(); ) {
      lastQueue = (lastQueue + 1) % queues();
      TimerIndexEntry due = next(lastQueue, nowMs);
      if (due == null) { idle++; } else {
idle = 0;
        take(due);
        reads.start(due, timers.recent.remove(due.offset()));
      }
    }
  }

  /** Removes a call from its queue, and counts it against that queue's limit of calls in flight. */
  private void take(TimerIndexEntry due) {
    timers.take(due);
    flights.put(due.offset(), new InFlightCall(due));
    count(due, 1);
  }

  /** Returns the queue's first call if it is due by {@code byMs} and the queue's limit of calls in flight allows it, or null. */
  private @Nullable TimerIndexEntry next(int queue, long byMs) {
    Window window = windowOf(queue);
    boolean hasRoom =
        window.calls < window.limit
            && (window.bytes < ASSURED_BYTES || timers.hasRoom(window.bytes));
    TimerIndexEntry first = hasRoom ? timers.firstCall(queue) : null;
    return first != null && first.atMs() <= byMs ? first : null;
  }

  /** Returns the counters that limit a queue's calls in flight, creating them if necessary. */
  private Window windowOf(int queue) {
    while (windows.size() <= queue) {
      windows.add(new Window());
    }
    return windows.get(queue);
  }

  /** Adds a call to its queue's count and size of calls in flight, or subtracts it if {@code change} is −1. */
  private void count(TimerIndexEntry due, int change) {
    long bytes = change * ((long) FLIGHT_BYTES + due.bytes());
    windowOf(due.callQueue()).calls += change;
    windowOf(due.callQueue()).bytes += bytes;
    timers.adjustHeapBytes(bytes);
  }

  /** Starts a call whose record has been read. A call that has failed before waits for its retry time, and a call from an earlier leader epoch waits until the former leaders have been polled. */
  private void attempt(Read read) {
    InFlightCall flight = flights.get(read.due.offset());
    if (flight == null || !isCurrent(flight, read)) {
      return;
    }
    try {
      flight.attempt = runner.attempts().prepare(read.timerOrFail());
    } catch (MachineFailure e) {
      runner.cannotAttempt(e);
      owner.park(read, e);
      return;
    }
    windowOf(read.due.callQueue()).limit = flight.requireAttempt().policy.concurrency() + COMMITTING;
    TimerRecord call = read.timerOrFail();
ExternalCallProgress progress = call.requireProgress();
if (progress.hasFailed() && !isRetryDue(read)) {
      // This release may have the failure handler that an earlier release lacked.
      if (!deliverIfFinal(flight, progress.requireLastFailure())) {
        owner.awaitRetry(read.due, call, List.of());
      }
    } else if (read.due.offset() >= firstOwnOffset) {
      launch(flight, read);
    } else {
      // A former leader may already have made this call, so check before repeating it.
formerLeaders.add(
          new FormerLeaderAttempts.CallRef(read.due.offset(), progress.id()),
          outcome -> {
            if (outcome == null) {
              launch(flight, read);
            } else {
              ended(flight, read, outcome);
            }
          });
    }
  }

  /** Returns whether the call is still in flight, and has been neither cancelled, replaced nor rescheduled. */
  private boolean isCurrent(InFlightCall flight, Read read) {
    return flight.equals(flights.get(read.due.offset()))
        && flight.due.equals(read.due)
        && owner.isCurrent(read);
  }

  /**
   * Returns whether a failed call may be attempted now. A new leader finds such calls in the queue
   * of first attempts, and must move them to the queue of retries before they run.
   */
  private boolean isRetryDue(Read read) {
    return read.due.isRetryRequested()
        || (read.due.failures() > 0 && read.timerOrFail().requireProgress().retryAtMs() <= nowMs());
  }

  private long nowMs() {
    return owner.nowMs(TimerIndexEntry.Kind.RETRY);
  }

  /** Submits the call's attempt, and has its outcome handled on the partition's thread. */
  private void launch(InFlightCall flight, Read read) {
    Consumer<Outcome> then =
        outcome -> {
          ended(flight, read, outcome);
          owner.fireDue();
        };
    host.launch(inbox -> flight.requireAttempt().start(outcome -> inbox.accept(() -> then.accept(outcome))));
  }

  /** Handles an attempt's result or failure, unless the call has been cancelled or replaced. A successful call whose result is not needed just gets its tombstone. */
  private void ended(InFlightCall flight, Read read, Outcome outcome) {
    if (!isCurrent(flight, read)) {
      return;
    }
    TimerRecord call = read.timerOrFail();
    StoredFailure failure = ResultCommand.failureIn(outcome.reply());
    if (failure != null) {
      flight.thrown = outcome.thrown();
      failed(flight, failure);
    } else if (ExternalCallRecords.callOf(call).wantsResult()) {
      succeeded(flight, ExternalCallRecords.resultOf(call, outcome.reply(), nowMs()));
    } else {
      owner.appendAlone(call.endedAs(ExternalCallEnding.RESULT));
    }
  }

  /** Passes a call's result to the state machine's handler, or fails the call if the result does not fit into a record. It must fit, because it is stored if the handler fails. */
  private void succeeded(InFlightCall flight, TimerRecord result) {
    long bytes =
        result.sizeInBytes();
    if (bytes <= host.maxBytes()) {
      owner.deliver(flight.due, result);
    } else {
      failed(flight, flight.requireAttempt().call.requireProgress().resultTooLarge(bytes, host.maxBytes()));
    }
  }

  /** Passes a final failure to the state machine's handler if there is one, and otherwise appends the call again with its failure. */
  private void failed(InFlightCall flight, StoredFailure failure) {
    if (!deliverIfFinal(flight, failure)) {
      flight.failureOffset =
          owner.appendAlone(
              ExternalCallRecords.afterFailure(
                  flight.requireAttempt().call,
                  flight.due.offset(),
                  failure,
                  flight.requireAttempt().policy,
                  nowMs()));
    }
  }

  /**
   * Passes a final failure to its handler. Returns false if the call remains pending, because it
   * will be retried or has no failure handler.
   */
  private boolean deliverIfFinal(InFlightCall flight, StoredFailure failure) {
    if (!failure.isFinal()) {
      return false;
    }
    TimerRecord result =
        ExternalCallRecords.resultOf(flight.requireAttempt().call, ResultCommand.replyOf(failure), nowMs());
    boolean hasHandler = runner.attempts().hasHandler(result);
    if (hasHandler) {
      owner.deliver(flight.due, result);
    }
    return hasHandler;
  }

  /** Stops tracking a call that a committed record has replaced or removed. If that record stores the call's failed attempt, the retry is scheduled. */
  void replaced(TimerIndexEntry old, Record record) {
    InFlightCall flight = flights.get(old.offset());
    remove(old);
    if (flight != null && flight.failureOffset == record.offset()) {
      TimerIndexEntry replacement = requireNonNull(timers.find(record.requireKey()), "the record has just been indexed");
owner.awaitRetry(replacement, TimerRecord.read(record.requireValue()), flight.thrown);
    }
  }

  /** Stops tracking a call, which makes room in the window for the next call of its queue. */
  void remove(TimerIndexEntry due) {
    InFlightCall flight = flights.remove(due.offset());
    if (flight != null) {
      count(flight.due, -1);
      formerLeaders.remove(due.offset());
      if (flight.attempt != null) {
        flight.attempt.release();
      }
    }
  }

  /** Retries the failed reads of calls' records. */
  void timePassed() {
    reads.timePassed();
  }

  /** Returns when the next backoff ends, in monotonic cluster time. */
  long nextRetryMs() {
    long earliest = NEVER;
    for (int queue = 0; queue < queues(); queue++) {
      TimerIndexEntry first = timers.firstCall(queue);
      if (first != null && first.failures() > 0 && !first.isEndless()) {
        earliest = Math.min(earliest, first.atMs());
      }
    }
    return earliest;
  }

  /** Returns whether a call can start by the given time, or is waiting for its record or for a former leader's response. */
  boolean isDueBy(long ms) {
    for (int queue = 0; queue < queues(); queue++) {
      if (next(queue, ms) != null) {
        return true;
      }
    }
    return !reads.isEmpty() || !formerLeaders.isEmpty();
  }

  /** Withdraws the waiting attempts when the leader epoch ends. Attempts that have started are kept, so that the next leader can request their outcomes. */
  void close() {
    for (InFlightCall flight : List.copyOf(flights.values())) {
      if (flight.attempt != null && !flight.attempt.withdraw()) {
        timers.formerAttempts.add(flight.due.offset(), flight.attempt);
        flight.attempt = null;
      }
      remove(flight.due);
    }
  }
}
