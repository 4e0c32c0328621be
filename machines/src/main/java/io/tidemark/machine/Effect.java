package io.tidemark.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler: events, changes of timers, and a reply. They are committed
 * together or not at all.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 * @param <R> type of the reply
 */
public final class Effect<E, S, R> {
  /** A timer to start, or without a command, to cancel. It has a delay or a time. */
  record Timer(String key, @Nullable Command<?, ?> command, long delayMs, long atMs) {}

  final List<E> events;
  final List<Timer> timers;
  final Function<S, R> reply;

  private Effect(List<E> events, List<Timer> timers, Function<S, R> reply) {
    this.events = events;
    this.timers = timers;
    this.reply = reply;
  }

  /**
   * An effect that still lacks its reply. Immutable.
   *
   * @param <E> type of the events
   * @param <S> type of the state
   */
  public static final class Builder<E, S> {
    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    private final List<E> events;
    private final List<Timer> timers;

    Builder(List<E> events, List<Timer> timers) {
      this.events = events;
      this.timers = timers;
    }

    /**
     * Sends this machine a command after a delay, once, whichever nodes fail. The timer never fires
     * early, whatever the wall clocks show. Its delay continues across leaders and restarts, but
     * not while all replicas are down. If the command fails, the timer is {@linkplain ParkedTimers
     * parked}.
     *
     * @param key replaces this machine's timer with the same key
     * @param delay from zero to 100 years
     */
    public Builder<E, S> startTimer(String key, Command<? super S, ?> command, Duration delay) {
      if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
        throw new IllegalArgumentException(
            "timer '%s' has the delay %s; allowed: zero to 100 years".formatted(key, delay));
      }
      long delayMs = delay.plusNanos(999_999).toMillis();
      return with(new Timer(key, Objects.requireNonNull(command, "command"), delayMs, -1));
    }

    /**
     * Like {@link #startTimer}, but fires when {@code Effects.now} reaches a time. So an outage
     * does not delay it.
     */
    public Builder<E, S> startTimerAt(String key, Command<? super S, ?> command, Instant time) {
      long atMs = Math.max(0, time.plusNanos(999_999).toEpochMilli());
      return with(new Timer(key, Objects.requireNonNull(command, "command"), -1, atMs));
    }

    /** Cancels this machine's timer with the key, if there is one. It never fires afterwards. */
    public Builder<E, S> cancelTimer(String key) {
      return with(new Timer(key, null, -1, -1));
    }

    private Builder<E, S> with(Timer timer) {
      Objects.requireNonNull(timer.key(), "key");
      List<Timer> more = new ArrayList<>(timers);
      more.add(timer);
      return new Builder<>(events, more);
    }

    /**
     * @param reply gets the state after the events
     * @param <R> type of the reply
     */
    public <R> Effect<E, S, R> thenReply(Function<S, R> reply) {
      return new Effect<>(events, timers, reply);
    }
  }
}
