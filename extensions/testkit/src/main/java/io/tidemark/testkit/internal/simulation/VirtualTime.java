package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayDeque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single-threaded scheduler, clock and random number generator of one simulation in the test
 * kit. It runs scheduled actions in time order, and advances the clock instead of sleeping. It also
 * keeps descriptions of the last 300 things that happened in the simulation for the failure
 * message.
 *
 * <p>Invariant: the same seed produces the same run.
 */
public final class VirtualTime {
  private static final long TIMEOUT_NANOS = MINUTES.toNanos(1);
  private static final int MAX_STEPS_SHOWN = 300;
  private static final int MAX_EVENTS = 2_000_000;
  private static final long FAULT_FREE_DELAY_NANOS = MICROSECONDS.toNanos(10);

  private record Event(long timeNanos, long sequenceNumber, Runnable action)
      implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return timeNanos != other.timeNanos
          ? Long.compare(timeNanos, other.timeNanos)
          : Long.compare(sequenceNumber, other.sequenceNumber);
    }
  }

  private record Step(long timeNanos, Supplier<String> text) {}

  public final Random random;

  /** Whether the run has no faults, and almost no latency. */
  final boolean isFaultFree;

  private final Queue<Event> events = new PriorityQueue<>();
  private final Queue<Step> steps = new ArrayDeque<>();
  private long nowNanos;
  private long sequenceNumber;
  private boolean hasTraceEnded;

  /** The first failure that has not been thrown yet, or null. */
  private @Nullable AssertionError failure;

  public VirtualTime(long seed) {
    this(seed, false);
  }

  private VirtualTime(long seed, boolean isFaultFree) {
    this.isFaultFree = isFaultFree;
    // Scramble the seed, because Random starts with similar values for consecutive seeds.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** Creates a scheduler for a run that has no faults and almost no latency. */
  public static VirtualTime withoutFaults() {
    return new VirtualTime(0, true);
  }

  /** Returns the virtual time since the start of the run, in nanoseconds. */
  public long nowNanos() {
    return nowNanos;
  }

  long nowMs() {
    return NANOSECONDS.toMillis(nowNanos);
  }

  /**
   * Returns how far the clock may still jump, leaving enough room that deadlines cannot overflow.
   */
  long maxSkipNanos() {
    return Long.MAX_VALUE / 2 - nowNanos;
  }

  public void schedule(long delayNanos, Runnable action) {
    events.add(new Event(nowNanos + delayNanos, sequenceNumber++, action));
  }

  /** Schedules the action after a random delay of up to {@code maxDelayMs} milliseconds. */
  public void scheduleWithin(int maxDelayMs, Runnable action) {
    schedule(
        isFaultFree
            ? FAULT_FREE_DELAY_NANOS
            : 1 + random.nextLong(MILLISECONDS.toNanos(maxDelayMs)),
        action);
  }

  /**
   * Repeats the action at random intervals of up to {@code maxIntervalMs}, while the condition
   * holds.
   */
  public void repeatWhile(int maxIntervalMs, BooleanSupplier condition, Runnable action) {
    scheduleWithin(
        maxIntervalMs,
        () -> {
          if (condition.getAsBoolean()) {
            action.run();
            repeatWhile(maxIntervalMs, condition, action);
          }
        });
  }

  /**
   * Advances the clock as if all processes had been paused. Scheduled actions are postponed by the
   * same amount.
   */
  void skip(long nanos) {
    List<Event> pendingEvents = List.copyOf(events);
    events.clear();
    pendingEvents.forEach(
        it -> events.add(new Event(it.timeNanos() + nanos, it.sequenceNumber(), it.action())));
    nowNanos += nanos;
  }

  /**
   * Runs the scheduled actions until the condition holds.
   *
   * @param conditionName names the condition in the error message after a timeout
   * @throws AssertionError if an action has recorded a failure, or after a minute of virtual time
   */
  public void runUntil(String conditionName, BooleanSupplier condition) {
    for (long elapsedNanos = 0, eventCount = 0;
        failure == null && !condition.getAsBoolean();
        eventCount++) {
      Event next = events.remove();
      elapsedNanos += next.timeNanos() - nowNanos;
      nowNanos = next.timeNanos();
      try {
        next.action().run();
      } catch (RuntimeException e) {
        recordFailure("The simulation has failed: " + e, e);
      }
      if (elapsedNanos > TIMEOUT_NANOS) {
        recordFailure("Timed out after a minute of virtual time, waiting until: " + conditionName);
      } else if (eventCount > MAX_EVENTS) {
        recordFailure(
            "Gave up after %s simulation steps, waiting until: %s"
                .formatted(MAX_EVENTS, conditionName));
      }
    }
    throwIfFailed();
  }

  void throwIfFailed() {
    if (failure != null) {
      AssertionError first = failure;
      // Clear the failure, because the test may expect it and continue to use the kit.
      failure = null;
      throw first;
    }
  }

  /**
   * Records a failure, which ends the run after the current action. It does not throw, because the
   * state machine runtime would catch the exception.
   */
  public void recordFailure(String message) {
    recordFailure(message, null);
  }

  /**
   * Records a failure as {@link #recordFailure(String)} does, with the exception that caused it.
   */
  public void recordFailure(String message, @Nullable Throwable cause) {
    if (failure == null) {
      trace(() -> "FAILURE");
      failure = new AssertionError(message, cause);
    }
  }

  /**
   * Adds a last step to the trace and ignores later ones, which would displace the steps that
   * explain a failure.
   */
  void endTrace(String lastStep) {
    trace(() -> lastStep);
    hasTraceEnded = true;
  }

  /**
   * Adds a step to the trace that a failed test shows. The text is computed only if it is shown.
   */
  public void trace(Supplier<String> text) {
    if (failure == null && !hasTraceEnded) {
      steps.add(new Step(nowNanos, text));
      if (steps.size() > MAX_STEPS_SHOWN) {
        steps.remove();
      }
    }
  }

  /** Returns the most recent steps of the run with their virtual times, one per line. */
  public String formatTrace() {
    StringBuilder trace = new StringBuilder();
    steps.forEach(
        it ->
            trace.append(
                "%8s ms  %s%n".formatted(NANOSECONDS.toMillis(it.timeNanos()), it.text().get())));
    return trace.toString();
  }
}
