package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.machine.core.MachineCall.Operation;
import io.tidemark.protocol.Parts;
import io.tidemark.retry.Backoff;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A leader's timers, including uncommitted changes. It fires them (M13), and parks those that fail
 * (M19). It lives for one epoch. A failed attempt writes nothing, so each new leader tries again.
 *
 * <p>Invariant: each timer is in exactly one of the three queues.
 */
final class DueTimers {
  private static final int MAX_AT_ONCE = 2_000;

  /** Lower, because failures are slow, and commands wait meanwhile. */
  private static final int MAX_RETRIES_AT_ONCE = 200;

  private static final int MAX_LISTED = 1_000;
  private static final long SOON_MS = 2_000;
  private static final long FIRST_RETRY_MS = 1_000;
  private static final long MAX_RETRY_MS = 60_000;
  private static final long WARN_MS = 10_000;

  /** Runs the commands of timers. */
  interface Runner {
    /**
     * Appends the timer's cancellation together with the effects of its command.
     *
     * @return false if its machine must be loaded first; {@code loaded} may then run later
     * @throws CallFailure when nothing was changed
     */
    boolean fire(TimerRecord timer, Runnable loaded);
  }

  private record Failing(Parked shown, Backoff backoff) {}

  private final StateHost host;
  private final StateLog log;
  private final Stopwatch stopwatch;
  private final Runner runner;
  private final Map<ByteBuffer, TimerRecord> timers = new HashMap<>();
  private final Map<ByteBuffer, Failing> parked = new LinkedHashMap<>();
  private final DueQueue byDelay = new DueQueue();
  private final DueQueue byTime = new DueQueue();
  private final DueQueue retries = new DueQueue();
  private String lastReason = "";
  private long warnAtMs;

  DueTimers(StateHost host, StateLog log, Stopwatch stopwatch, Runner runner) {
    this.host = host;
    this.log = log;
    this.stopwatch = stopwatch;
    this.runner = runner;
  }

  /** Takes a timer that is in the log. */
  void schedule(ByteBuffer key, TimerRecord timer) {
    timers.put(key, timer);
    (hasTime(timer) ? byTime : byDelay).put(key, dueMs(timer));
  }

  private static boolean hasTime(TimerRecord it) {
    return it.timer().atMs() >= 0;
  }

  /** The start was rounded down, and a delay must never end early. */
  private static long dueMs(TimerRecord it) {
    return hasTime(it) ? it.timer().atMs() : it.startedMs() + 1 + it.timer().delayMs();
  }

  /** Appends a start or a cancellation. Both end an older timer with the key, also a parked one. */
  void append(TimerRecord change) {
    ByteBuffer key = change.key();
    boolean existed = timers.remove(key) != null;
    parked.remove(key);
    dequeue(key);
    if (change.timer().command() != null) {
      log.append(key, change.value(), MachineRecords.ALONE, null);
      schedule(key, change);
    } else if (existed) {
      log.append(key, null, List.of(), null);
    }
  }

  private void dequeue(ByteBuffer key) {
    byDelay.remove(key);
    byTime.remove(key);
    retries.remove(key);
  }

  private void retryAfter(ByteBuffer key, long delayMs) {
    dequeue(key);
    retries.put(key, stopwatch.read() + delayMs);
  }

  void fireDue() {
    Stream.of(
            byDelay.due(stopwatch.read(), MAX_AT_ONCE),
            byTime.due(log.timestamp(), MAX_AT_ONCE),
            retries.due(stopwatch.read(), MAX_RETRIES_AT_ONCE))
        .flatMap(List::stream)
        .map(timers::get)
        .toList()
        .forEach(this::fire);
  }

  @SuppressWarnings("ReferenceEquality") // An equal timer that was started later has its own turn.
  private void fire(TimerRecord due) {
    ByteBuffer key = due.key();
    if (timers.get(key) != due || log.isBusy()) {
      return;
    }
    log.endGroup();
    try {
      // It fires at once after a load, because the machine may soon leave the heap again.
      if (!runner.fire(due, () -> fire(due))) {
        retryAfter(key, FIRST_RETRY_MS);
      }
    } catch (CallFailure e) {
      park(due, "%.4000s".formatted(e.getMessage()));
    }
    log.endGroup();
  }

  private void park(TimerRecord due, String reason) {
    // Many timers usually fail for one reason, and share its text.
    lastReason = reason.equals(lastReason) ? lastReason : reason;
    ByteBuffer key = due.key();
    Failing before = parked.get(key);
    Backoff backoff = before == null ? new Backoff(FIRST_RETRY_MS, MAX_RETRY_MS) : before.backoff();
    long attempts = before == null ? 1 : before.shown().attempts() + 1;
    String name = due.timer().key();
    Parked shown = new Parked(due.id(), name, due.timer().command().type(), attempts, lastReason);
    parked.put(key, new Failing(shown, backoff));
    retryAfter(key, backoff.next());
    if (before == null && stopwatch.read() >= warnAtMs) {
      warnAtMs = stopwatch.read() + WARN_MS;
      host.warn(
          "timer '%s' of machine '%s' failed. It is parked and retried; 'tidemark timers' lists all such timers: %s"
              .formatted(name, due.id(), reason));
    }
  }

  /** Retries or discards a parked timer. The reply says whether there was one. */
  ByteBuffer change(MachineCall call) {
    boolean discards = call.operation() == Operation.DISCARD_TIMER;
    require(discards || call.operation() == Operation.RETRY_TIMER, call);
    TimerRecord found = overdue(call.id(), call.key());
    if (found != null && discards) {
      append(found.cancellation());
      host.warn(
          "discards the parked timer '%s' of machine '%s' on request"
              .formatted(call.key(), call.id()));
    } else if (found != null) {
      retryAfter(found.key(), 0);
    }
    return MachineReply.of(new Payload(String.valueOf(found != null), Parts.NONE));
  }

  ByteBuffer list(MachineCall call) {
    require(call.operation() == Operation.LIST_PARKED, call);
    return MachineReply.of(
        Parked.encode(
            parked.values().stream().limit(MAX_LISTED).map(Failing::shown).toList(),
            host.maxBytes()));
  }

  /** Commands and queries need different permissions. */
  private static void require(boolean fits, MachineCall call) {
    if (!fits) {
      throw new CallFailure(
          ErrorCode.INVALID_REQUEST, call.operation() + " came in the wrong kind of request");
    }
  }

  /** Includes a timer that an earlier leader has parked, and this one has not tried yet. */
  private TimerRecord overdue(String id, String name) {
    ByteBuffer key = TimerRecord.keyOf(id, name);
    TimerRecord found = timers.get(key);
    if (found == null || parked.containsKey(key)) {
      return found;
    }
    return dueMs(found) <= (hasTime(found) ? log.timestamp() : stopwatch.read()) ? found : null;
  }

  /** Null without one. */
  Parked oldestParked() {
    return parked.isEmpty() ? null : parked.values().iterator().next().shown();
  }

  int parkedCount() {
    return parked.size();
  }

  /** On the stopwatch. */
  long nextDelayEnd() {
    return byDelay.nextMs();
  }

  boolean isDueSoon() {
    return Math.min(byDelay.nextMs(), retries.nextMs()) <= stopwatch.read() + SOON_MS
        || byTime.nextMs() <= log.timestamp() + SOON_MS;
  }

  /** Timers that wait for a load no longer fire. */
  void close() {
    timers.clear();
  }
}
