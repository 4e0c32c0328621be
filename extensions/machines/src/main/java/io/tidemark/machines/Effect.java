package io.tidemark.machines;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler: events, timers and a reply. All of them are committed
 * atomically. Create an effect with the {@link Effects} that the handler receives.
 *
 * <pre>{@code
 * return effects
 *     .persist(new Reserved(command.seat()))
 *     .startTimer("expiry", new Expire(), Duration.ofMinutes(10))
 *     .thenReply(reservation -> Done.done());
 * }</pre>
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 * @param <R> the type of the reply
 */
@ApiMayChange
public final class Effect<E, S, R> {

  /** Starts a timer, or cancels it if the command is null. An unused delay or time is −1. */
  record Timer(String key, @Nullable Command<?, ?> command, long delayMs, long fireAtMs) {
    private static final long UNUSED = -1;

    Timer {
      Objects.requireNonNull(key, "key");
    }

    static Timer afterDelay(String key, Command<?, ?> command, long delayMs) {
      return new Timer(key, command, delayMs, UNUSED);
    }

    static Timer atTime(String key, Command<?, ?> command, long epochMs) {
      return new Timer(key, command, UNUSED, epochMs);
    }

    static Timer cancellation(String key) {
      return new Timer(key, null, UNUSED, UNUSED);
    }
  }

  /**
   * An immutable linked list of timers, newest first. Builders share its tail, so that adding a
   * timer copies nothing.
   */
  record TimerChain(Timer last, @Nullable TimerChain previous) {}

  /** The events and timers that one run of a handler has put into any builder. */
  static final class CreatedParts {
    final List<Object> parts = new ArrayList<>();

    /**
     * Throws if the handler has built an event or timer that is missing from the returned effect.
     * That includes unused alternatives, which cannot be told from a forgotten return value.
     */
    void requireAllIn(Effect<?, ?, ?> returned) {
      if (parts.size() > returned.events.size() + returned.timers.size()) {
        List<Object> unusedParts = new ArrayList<>(parts);
        returned.events.forEach(unusedParts::remove);
        returned.timers.forEach(unusedParts::remove);
        throw new IllegalStateException(
            "this handler would lose the %s, which is not in the effect that it returns. To keep it, write effect = effect.startTimer(...), and one persistAll for all events. If it is an unused alternative, do not build it. Decide first: validate and catch before you build, and replace orElse with orElseGet"
                .formatted(describe(unusedParts.get(0))));
      }
    }

    /** Describes an event or timer for an error message. */
    private static String describe(Object part) {
      if (part instanceof Timer it) {
        return (it.command() == null ? "cancellation of " : "")
            + "timer '%.50s'".formatted(it.key());
      }
      return "event " + TypeIntrospection.storedClassOf(part).getSimpleName();
    }
  }

  final List<E> events;
  final List<Timer> timers;
  final Function<S, R> reply;

  private Effect(List<E> events, List<Timer> timers, Function<S, R> reply) {
    this.events = events;
    this.timers = timers;
    this.reply = reply;
  }

  /**
   * An effect that has no reply yet. A command handler completes it with {@link #thenReply}.
   *
   * <p>Each method returns a new builder, which you must use from then on. To catch a forgotten
   * return value, Tidemark fails the handler if anything that it has added to a builder is missing
   * from the returned effect. Therefore, make your decision first, and build only the effect that
   * you return.
   *
   * @param <E> the type of the events
   * @param <S> the type of the state
   */
  public static final class Builder<E, S> {
    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    /** Adding this before truncating to milliseconds rounds up, so that no timer fires early. */
    private static final long ROUND_UP_NANOS = MILLISECONDS.toNanos(1) - 1;

    private final List<E> events;
    private final @Nullable TimerChain timers;
    private final CreatedParts createdParts;

    Builder(List<E> events, @Nullable TimerChain timers, CreatedParts createdParts) {
      this.createdParts = createdParts;
      this.events = events;
      this.timers = timers;
    }

    /**
     * Schedules a command to this state machine after a delay. The timer is replicated, so its
     * command takes effect exactly once even if nodes fail. If the command fails, the timer is
     * {@linkplain ParkedWork parked} and retried.
     *
     * <p>The timer never fires early, even if wall clocks jump. The delay keeps running across
     * failovers and restarts, but not while all replicas are down.
     *
     * @param key identifies the timer within this state machine, and replaces any timer with the
     *     same key. It must have 1 to 1,000 characters and must not start with {@code tidemark.},
     *     or the effect fails
     * @param command the command to run; its reply is discarded
     * @param delay from zero to 100 years, rounded up to milliseconds
     * @throws IllegalArgumentException if the delay is out of range
     */
    public Builder<E, S> startTimer(String key, Command<? super S, ?> command, Duration delay) {
      if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
        throw new IllegalArgumentException(
            "timer '%s' has the delay %s; allowed: zero to 100 years".formatted(key, delay));
      }
      long delayMs = delay.plusNanos(ROUND_UP_NANOS).toMillis();
      return withTimer(Timer.afterDelay(key, Objects.requireNonNull(command, "command"), delayMs));
    }

    /**
     * Like {@link #startTimer}, but fires when {@link Effects#now} reaches the given time. Use it
     * for deadlines that an outage must not extend.
     *
     * @param time when to fire, rounded up to milliseconds; a time in the past fires immediately
     */
    public Builder<E, S> startTimerAt(String key, Command<? super S, ?> command, Instant time) {
      long fireAtMs = Math.max(0, time.plusNanos(ROUND_UP_NANOS).toEpochMilli());
      return withTimer(Timer.atTime(key, Objects.requireNonNull(command, "command"), fireAtMs));
    }

    /**
     * Cancels this state machine's timer with the given key, so that it never fires after this
     * effect. Does nothing if there is no such timer.
     */
    public Builder<E, S> cancelTimer(String key) {
      return withTimer(Timer.cancellation(key));
    }

    private Builder<E, S> withTimer(Timer timer) {
      createdParts.parts.add(timer);
      return new Builder<>(events, new TimerChain(timer, timers), createdParts);
    }

    /**
     * Completes the effect with a reply, which the caller receives after the commit.
     *
     * @param reply computes the reply from the state after this effect's events. It runs before the
     *     commit, so it must have no side effects
     * @param <R> the type of the reply
     */
    public <R> Effect<E, S, R> thenReply(Function<S, R> reply) {
      if (timers == null) {
        return new Effect<>(events, List.of(), reply);
      }
      List<Timer> inOrder = new ArrayList<>();
      for (TimerChain it = timers; it != null; it = it.previous()) {
        inOrder.add(it.last());
      }
      Collections.reverse(inOrder);
      return new Effect<>(events, inOrder, reply);
    }
  }
}
