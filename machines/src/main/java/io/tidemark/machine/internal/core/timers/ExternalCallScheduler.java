package io.tidemark.machine.internal.core.timers;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.TimerRecordReader.Read;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Starts the attempts of a leader's committed calls, and hands their outcomes to {@link
 * TimerScheduler} (E8 to E11). It lives for one epoch. Each class has its own queue, and only the
 * calls that could run soon are in the heap.
 *
 * <p>Invariant: an outcome counts only while its call's record is the last appended one of its key.
 */
final class ExternalCallScheduler {
  /** A class may hold this much even in a full memory, because calls must end to free it. */
  private static final int ASSURED_BYTES = 128 << 10;

  private static final int FLIGHT_BYTES = 600;

  /** Further places in a window, so that attempts need not pause for each commit. */
  private static final int COMMITTING = 64;

  /** Runs the functions of calls. */
  interface Runner {
    ExternalCallAttempts attempts();

    /** Another replica may have the function of this call (M15). */
    default void cannotAttempt(MachineFailure failure) {}
  }

  /** Keeps the calls' records, and takes their outcomes. */
  interface Owner {
    boolean isCurrent(Read read);

    void answered(TimerIndexEntry due, TimerRecord call, Payload reply);

    void park(Read read, MachineFailure failure);

    void fireDue();
  }

  /**
   * The calls of one class, from the read of each until it fails or its end is committed. So a
   * leader that is cut off soon stops: its successor repeats all that it does.
   */
  private static final class Window {
    /** The first readable call tells the real one. */
    private int limit = 1;

    private int calls;
    private long bytes;
  }

  private static final class InFlightCall {
    private final TimerIndexEntry due;

    /** Null while the record is read. */
    private ExternalCallAttempts.Attempt attempt;

    private boolean isAnswered;

    InFlightCall(TimerIndexEntry due) {
      this.due = due;
    }
  }

  private final ReplicatedStateContext host;
  private final Owner owner;
  private final MachineTimers timers;
  private final Runner runner;
  private final TimerRecordReader reads;
  private final List<Window> windows = new ArrayList<>();

  /** By offset. */
  private final Map<Long, InFlightCall> flights = new HashMap<>();

  private int lastClass;
  private boolean isClosed;

  ExternalCallScheduler(
      ReplicatedStateContext host, Owner owner, MachineTimers timers, Runner runner) {
    this.host = host;
    this.owner = owner;
    this.timers = timers;
    this.runner = runner;
    this.reads = new TimerRecordReader(host, it -> owner.fireDue());
  }

  void startDue(long nowMs) {
    readDue(nowMs);
    for (Read read = reads.first(); read != null; read = reads.first()) {
      reads.removeFirst();
      attempt(read);
      readDue(nowMs);
    }
  }

  /** The classes take turns. */
  private void readDue(long nowMs) {
    int classes = timers.calls.classes();
    for (int idle = 0; idle < classes && reads.hasRoom(); ) {
      lastClass = lastClass % classes + 1;
      TimerIndexEntry due = next(lastClass, nowMs);
      idle = due == null ? idle + 1 : 0;
      if (due != null) {
        take(due);
        reads.start(due, timers.recent.remove(due.offset()));
      }
    }
  }

  private void take(TimerIndexEntry due) {
    timers.take(due);
    flights.put(due.offset(), new InFlightCall(due));
    count(due, 1);
  }

  /** Null unless a call of the class may start by that time. */
  private TimerIndexEntry next(int callClass, long byMs) {
    Window window = windowOf(callClass);
    boolean hasRoom =
        window.calls < window.limit
            && (window.bytes < ASSURED_BYTES || timers.hasRoom(window.bytes));
    TimerIndexEntry first = hasRoom ? timers.firstCall(callClass) : null;
    return first != null && first.atMs() <= byMs ? first : null;
  }

  private Window windowOf(int callClass) {
    while (windows.size() < callClass) {
      windows.add(new Window());
    }
    return windows.get(callClass - 1);
  }

  private void count(TimerIndexEntry due, int change) {
    long bytes = change * ((long) FLIGHT_BYTES + due.bytes());
    windowOf(due.callClass()).calls += change;
    windowOf(due.callClass()).bytes += bytes;
    timers.hold(bytes);
  }

  private void attempt(Read read) {
    InFlightCall flight = flights.get(read.due.offset());
    if (flight == null
        || flight.isAnswered
        || !flight.due.equals(read.due)
        || !owner.isCurrent(read)) {
      return;
    }
    try {
      flight.attempt = runner.attempts().prepare(read.timerOrFail());
      host.launch(
          inbox ->
              flight.attempt.start(
                  (reply, failure) -> inbox.accept(() -> ended(flight, read, reply, failure))));
      windowOf(read.due.callClass()).limit = flight.attempt.limit() + COMMITTING;
    } catch (MachineFailure e) {
      runner.cannotAttempt(e);
      failed(flight, read, e);
    }
  }

  private void ended(InFlightCall flight, Read read, Payload reply, MachineFailure failure) {
    if (failure != null) {
      failed(flight, read, failure);
    } else if (!isClosed) {
      answered(read, reply);
    }
    owner.fireDue();
  }

  private void failed(InFlightCall flight, Read read, MachineFailure failure) {
    if (!flight.isAnswered && flight.equals(flights.get(read.due.offset()))) {
      owner.park(read, failure);
    }
  }

  /** The reply of an attempt that has timed out counts, too. Otherwise a slow call never ends. */
  private void answered(Read read, Payload reply) {
    TimerIndexEntry due = timers.find(read.timer.key());
    if (due == null || due.offset() != read.due.offset()) {
      return;
    }
    if (!timers.isTaken(due)) {
      take(due);
    }
    InFlightCall flight = flights.get(due.offset());
    if (flight != null && !flight.isAnswered) {
      flight.isAnswered = true;
      owner.answered(due, read.timer, reply);
    }
  }

  /** Makes room for the next call of its class. */
  void remove(TimerIndexEntry due) {
    InFlightCall flight = flights.remove(due.offset());
    if (flight != null) {
      count(due, -1);
      if (flight.attempt != null) {
        flight.attempt.withdraw();
      }
    }
  }

  void timePassed() {
    reads.timePassed();
    runner.attempts().timePassed();
  }

  boolean isDueBy(long ms) {
    for (int callClass = 1; callClass <= timers.calls.classes(); callClass++) {
      if (next(callClass, ms) != null) {
        return true;
      }
    }
    return !reads.isEmpty();
  }

  void close() {
    isClosed = true;
    List.copyOf(flights.values()).forEach(it -> remove(it.due));
  }
}
