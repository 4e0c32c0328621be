package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineCall;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler: events, timers, messages, calls, and a reply. They are committed
 * together or not at all.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 * @param <R> type of the reply
 */
public final class Effect<E, S, R> {
  /** All that an effect has besides its events and its reply. */
  sealed interface Action {}

  record Send(ReceiverType<?> type, String id, Command<?, ?> command) implements Action {}

  /** Without a call, it cancels. */
  record ExternalCallAction(String key, @Nullable ExternalCall<?> call) implements Action {}

  /** A timer to start, or without a command, to cancel. It has a delay or a time. */
  record Timer(String key, @Nullable Command<?, ?> command, long delayMs, long atMs)
      implements Action {
    Timer {
      Objects.requireNonNull(key, "key");
    }
  }

  /** The events and actions that one run of a handler has put into any builder. */
  static final class CreatedParts {
    final List<Object> parts = new ArrayList<>();

    /** An unused alternative fails too, because it looks like a forgotten {@code return}. */
    void requireAllIn(Effect<?, ?, ?> returned) {
      if (parts.size() > returned.events.size() + returned.actions.size()) {
        List<Object> lost = new ArrayList<>(parts);
        returned.events.forEach(lost::remove);
        returned.actions.forEach(lost::remove);
        throw new IllegalStateException(
            "this handler would lose the %s, which is not in the effect that it returns. To keep it, write effect = effect.send(...), and one persistAll for all events. If it is an unused alternative, do not build it. Decide first: validate and catch before you build, and replace orElse with orElseGet"
                .formatted(nameOf(lost.get(0))));
      }
    }

    private static String nameOf(Object part) {
      if (part instanceof Send it) {
        return "message " + TypeIntrospection.classOf(it.command()).getSimpleName();
      } else if (part instanceof ExternalCallAction it) {
        return (it.call() == null ? "cancellation of " : "") + "call '%.50s'".formatted(it.key());
      } else if (part instanceof Timer it) {
        return (it.command() == null ? "cancellation of " : "")
            + "timer '%.50s'".formatted(it.key());
      }
      return "event " + TypeIntrospection.classOf(part).getSimpleName();
    }
  }

  final List<E> events;
  final List<Action> actions;
  final Function<S, R> reply;

  private Effect(List<E> events, List<Action> actions, Function<S, R> reply) {
    this.events = events;
    this.actions = actions;
    this.reply = reply;
  }

  /**
   * An effect without a reply: a result needs none. Each method returns a new builder; continue
   * with that one. A handler fails unless its effect has all that it has put into builders. So
   * build no unused alternative.
   *
   * @param <E> type of the events
   * @param <S> type of the state
   */
  public static final class Builder<E, S> {
    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    private final List<E> events;
    private final List<Action> actions;
    private final CreatedParts tally;

    Builder(List<E> events, List<Action> actions, CreatedParts tally) {
      this.tally = tally;
      this.events = events;
      this.actions = actions;
    }

    /**
     * Sends this machine a command after a delay, once, whichever nodes fail. The timer never fires
     * early, whatever the wall clocks show. Its delay continues across leaders and restarts, but
     * not while all replicas are down. If the command fails, the timer is {@linkplain ParkedWork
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

    /**
     * Sends a command to a machine, after the commit. It runs exactly once, whichever nodes fail,
     * and after this machine's earlier messages to that one. It has no time-out: if it fails, it is
     * parked and retried. Its reply comes back if this type has {@link MachineType#onResult a
     * handler} for it.
     *
     * <p>A message that is too large or cannot be serialized fails this effect, and nothing is
     * written.
     *
     * @param type may be this machine's own. In its own initializer, Java needs a constant's
     *     qualified name, such as {@code Bank.ACCOUNT}
     * @param id 1 to 1,000 characters
     * @param <T> type of the receiver's state
     */
    @ApiMayChange
    public <T> Builder<E, S> send(ReceiverType<T> type, String id, Command<? super T, ?> command) {
      Objects.requireNonNull(
          type,
          "the receiver's type is null; read its constant in the handler, not before it is set");
      Objects.requireNonNull(command, "command");
      return with(new Send(type, MachineCall.checked("machine ID", id), command));
    }

    /**
     * Runs the call's {@linkplain ExternalCalls function} after the commit, at least once. One
     * result counts, and goes to {@link MachineType#onResult its handler}, if this type has one.
     * Calls have no order.
     *
     * <p>A call that is too large, cannot be serialized or has no function fails this effect, and
     * nothing is written.
     *
     * @param key 1 to 900 characters. It ends this machine's call with the same key, as {@link
     *     #cancelCall} does. Two calls of one effect need two keys. Timers have keys of their own
     */
    @ApiMayChange
    public Builder<E, S> call(String key, ExternalCall<?> call) {
      Objects.requireNonNull(call, "call");
      if (actions.stream()
          .anyMatch(
              it -> it instanceof ExternalCallAction o && o.call != null && o.key.equals(key))) {
        throw new IllegalArgumentException(
            "this effect has two calls with the key '%.50s', so the first would never run; give each its own key"
                .formatted(key));
      }
      return with(new ExternalCallAction(ExternalCallRecords.checked(key), call));
    }

    /**
     * Ends this machine's call with the key, if there is one. The machine never gets its result,
     * not even a parked one. But an attempt may have reached the outside, or may still reach it.
     */
    @ApiMayChange
    public Builder<E, S> cancelCall(String key) {
      return with(new ExternalCallAction(ExternalCallRecords.checked(key), null));
    }

    private Builder<E, S> with(Action action) {
      tally.parts.add(action);
      List<Action> more = new ArrayList<>(actions);
      more.add(action);
      return new Builder<>(events, more, tally);
    }

    /**
     * @param reply gets the state after the events
     * @param <R> type of the reply
     */
    public <R> Effect<E, S, R> thenReply(Function<S, R> reply) {
      return new Effect<>(events, actions, reply);
    }
  }
}
