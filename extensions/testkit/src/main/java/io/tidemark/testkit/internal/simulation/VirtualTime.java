package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
import java.util.ArrayDeque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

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
  private static final long CALM_NANOS = MICROSECONDS.toNanos(10);

  private record Event(long at, long order, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  private record Step(long at, Supplier<String> text) {}

  public final Random random;

  /** Whether the run has no faults, and almost no latency. */
  final boolean isCalm;

  private final Queue<Event> events = new PriorityQueue<>();
  private final Queue<Step> steps = new ArrayDeque<>();
  private long now;
  private long order;
  private boolean hasStoryEnded;
  /** The first failure that has not been thrown yet, or null. */
  private @Nullable AssertionError failure;

  public VirtualTime(long seed) {
    this(seed, false);
  }

  private VirtualTime(long seed, boolean isCalm) {
    this.isCalm = isCalm;
    // Scramble the seed, because Random starts with similar values for consecutive seeds.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

/** Creates a scheduler for a run that has no faults and almost no latency. */
public static VirtualTime withoutFaults() { return new VirtualTime(0, true); }

  /** Returns the virtual time since the start of the run, in nanoseconds. */
  public long now() {
    return now;
  }

long nowMs() { return NANOSECONDS.toMillis(now); }

/** Returns how far the clock may still jump, leaving enough room that deadlines cannot overflow. */
long maxSkipNanos() { return Long.MAX_VALUE / 2 - now; }

  public void after(long nanos, Runnable action) {
    events.add(new Event(now + nanos, order++, action));
  }

  /** Schedules the action after a random delay of up to {@code maxMs} milliseconds. */
  public void within(int maxMs, Runnable action) {
    after(isCalm ? CALM_NANOS : 1 + random.nextLong(MILLISECONDS.toNanos(maxMs)), action);
  }

  /** Repeats the action at random intervals of up to {@code maxMs}, while the condition holds. */
  public void repeat(int maxMs, BooleanSupplier condition, Runnable action) {
    within(
        maxMs,
        () -> {
          if (condition.getAsBoolean()) {
            action.run();
            repeat(maxMs, condition, action);
          }
        });
  }

  /**
   * Advances the clock as if all processes had been paused. Scheduled actions are postponed by the
   * same amount.
   */
  void skip(long nanos) {
    List<Event> waiting = List.copyOf(events);
    events.clear();
    waiting.forEach(it -> events.add(new Event(it.at() + nanos, it.order(), it.action())));
    now += nanos;
  }

  /**
   * Runs the scheduled actions until the condition holds.
   *
   * @param what names the condition in the error message after a timeout
   * @throws AssertionError if an action has recorded a failure, or after a minute of virtual time
   */
  public void runUntil(String what, BooleanSupplier condition) {
    for (long spent = 0, count = 0; failure == null && !condition.getAsBoolean(); count++) {
      Event next = events.remove();
      spent += next.at() - now;
      now = next.at();
      try {
        next.action().run();
      } catch (RuntimeException e) {
        fail("The simulation has failed: " + e, e);
      }
      if (spent > TIMEOUT_NANOS) {
        fail("Timed out after a minute of virtual time, waiting until: " + what);
      } else if (count > MAX_EVENTS) {
        fail(
            "Gave up after %s simulation steps, waiting until: %s".formatted(MAX_EVENTS, what));
      }
    }
    requireNoFailure();
  }

  void requireNoFailure() {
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
  public void fail(String what) { fail(what, null); }

/** Records a failure as {@link #fail(String)} does, with the exception that caused it. */
public void fail(String what, @Nullable Throwable cause) {
    if (failure == null) {
      step(() -> "FAILURE");
      failure = new AssertionError(what, cause);
    }
  }

  /** Adds a last step to the trace and ignores later ones, which would displace the steps that explain a failure. */
  void endStory(String lastStep) {
    step(() -> lastStep);
    hasStoryEnded = true;
  }

  /** Adds a step to the trace that a failed test shows. The text is computed only if it is shown. */
  public void step(Supplier<String> text) {
    if (failure == null && !hasStoryEnded) {
      steps.add(new Step(now, text));
      if (steps.size() > MAX_STEPS_SHOWN) {
        steps.remove();
      }
    }
  }

  /** Returns the most recent steps of the run with their virtual times, one per line. */
  public String story() {
    StringBuilder story = new StringBuilder();
    steps.forEach(it -> story.append("%8s ms  %s%n".formatted(NANOSECONDS.toMillis(it.at()), it.text().get())));
    return story.toString();
  }
}
