package io.tidemark.machines;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler: events, timers, messages to other state machines, external
 * calls, and a reply. All of them are committed atomically. Create an effect with the {@link
 * Effects} that the handler receives.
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
public final class Effect<E, S, R> {
  /** A timer, message or external call in an effect. */
  sealed interface Action {}

  /** Sends a command as a message to the state machine with the given type and ID. */
  record Send(ReceiverType<?> type, String id, Command<?, ?> command) implements Action {}

  /**
   * Starts an external call, or cancels one if {@code call} is null. The key is empty if the
   * application has not named the call.
   */
  record ExternalCallAction(String key, @Nullable ExternalCall<?> call) implements Action {}

  /** Starts a timer, or cancels it if the command is null. An unused delay or time is −1. */
  record Timer(String key, @Nullable Command<?, ?> command, long delayMs, long fireAtMs)
      implements Action {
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
   * An immutable linked list of actions, newest first. Builders share its tail, so that adding an
   * action copies nothing.
   */
  record ActionChain(Action last, @Nullable ActionChain previous) {}

  /** The events and actions that one run of a handler has put into any builder. */
  static final class CreatedParts {
    final List<Object> parts = new ArrayList<>();

    /**
     * Throws if the handler has built an event or action that is missing from the returned effect.
     * That includes unused alternatives, which cannot be told from a forgotten return value.
     */
    void requireAllIn(Effect<?, ?, ?> returned) {
      if (parts.size() > returned.events.size() + returned.actions.size()) {
        List<Object> unusedParts = new ArrayList<>(parts);
        returned.events.forEach(unusedParts::remove);
        returned.actions.forEach(unusedParts::remove);
        throw new IllegalStateException(
            "this handler would lose the %s, which is not in the effect that it returns. To keep it, write effect = effect.send(...), and one persistAll for all events. If it is an unused alternative, do not build it. Decide first: validate and catch before you build, and replace orElse with orElseGet"
                .formatted(describe(unusedParts.get(0))));
      }
    }

    /** Describes an event, timer, message or external call for an error message. */
    private static String describe(Object part) {
      if (part instanceof Send it) {
        return "message " + TypeIntrospection.storedClassOf(it.command()).getSimpleName();
      } else if (part instanceof ExternalCallAction it) {
        ExternalCall<?> call = it.call();
        if (call != null && it.key().isEmpty()) {
          return "call " + TypeIntrospection.storedClassOf(call).getSimpleName();
        }
        return (call == null ? "cancellation of " : "") + "call '%.50s'".formatted(it.key());
      } else if (part instanceof Timer it) {
        return (it.command() == null ? "cancellation of " : "")
            + "timer '%.50s'".formatted(it.key());
      }
      return "event " + TypeIntrospection.storedClassOf(part).getSimpleName();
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
   * An effect that has no reply yet. A command handler completes it with {@link #thenReply},
   * whereas a {@link ResultHandler} returns it as it is.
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
    private final @Nullable ActionChain actions;
    private final CreatedParts createdParts;

    Builder(List<E> events, @Nullable ActionChain actions, CreatedParts createdParts) {
      this.createdParts = createdParts;
      this.events = events;
      this.actions = actions;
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
      return withAction(Timer.afterDelay(key, Objects.requireNonNull(command, "command"), delayMs));
    }

    /**
     * Like {@link #startTimer}, but fires when {@link Effects#now} reaches the given time. Use it
     * for deadlines that an outage must not extend.
     *
     * @param time when to fire, rounded up to milliseconds; a time in the past fires immediately
     */
    public Builder<E, S> startTimerAt(String key, Command<? super S, ?> command, Instant time) {
      long fireAtMs = Math.max(0, time.plusNanos(ROUND_UP_NANOS).toEpochMilli());
      return withAction(Timer.atTime(key, Objects.requireNonNull(command, "command"), fireAtMs));
    }

    /**
     * Cancels this state machine's timer with the given key, so that it never fires after this
     * effect. Does nothing if there is no such timer.
     */
    public Builder<E, S> cancelTimer(String key) {
      return withAction(Timer.cancellation(key));
    }

    /**
     * Sends a command to a state machine once this effect is committed. The command runs exactly
     * once, even if nodes fail, and messages between the same two state machines keep their order.
     *
     * <p>A message has no timeout. If its command fails, it is {@linkplain ParkedWork parked} and
     * retried. The reply is delivered only if the sending type has a {@linkplain
     * MachineType#onResult result handler} for the command. A message that is too large or cannot
     * be serialized fails the whole effect, and nothing is written.
     *
     * @param type the receiver's type, which may be the sender's own. Inside that constant's
     *     initializer, Java requires its qualified name, such as {@code Bank.ACCOUNT}
     * @param id the receiver's ID, of 1 to 1,000 characters
     * @param <T> the type of the receiver's state
     * @throws IllegalArgumentException if the ID is invalid
     */
    @ApiMayChange
    public <T> Builder<E, S> send(ReceiverType<T> type, String id, Command<? super T, ?> command) {
      Objects.requireNonNull(
          type,
          "the receiver's type is null; read its constant in the handler, not before it is set");
      Objects.requireNonNull(command, "command");
      return withAction(new Send(type, MachineCall.validateKeyPart("machine ID", id), command));
    }

    /**
     * Makes an external call once this effect is committed. The call's {@linkplain ExternalCalls
     * function} runs at least once, but only one result is accepted and passed to the {@linkplain
     * MachineType#onResult result handler}, if there is one. If its {@link RetryPolicy} gives up,
     * the {@linkplain MachineType#onFailure failure handler} runs instead. External calls may run
     * in any order.
     *
     * <p>A call that is too large, cannot be serialized or has no registered function fails the
     * whole effect, and nothing is written.
     */
    @ApiMayChange
    public Builder<E, S> call(ExternalCall<?> call) {
      return withAction(new ExternalCallAction("", Objects.requireNonNull(call, "call")));
    }

    /**
     * Like {@link #call(ExternalCall)}, but names the call so that a later effect can {@linkplain
     * #cancelCall cancel} or {@linkplain #replaceCall replace} it. The whole effect fails if this
     * state machine still has a pending call with that key. The call's own result or failure
     * handler may use the key again.
     *
     * @param key 1 to 900 characters, not starting with {@code #}. Keys of calls and keys of timers
     *     do not conflict
     * @throws IllegalArgumentException if the key is invalid
     */
    @ApiMayChange
    public Builder<E, S> call(String key, ExternalCall<?> call) {
      Objects.requireNonNull(call, "call");
      return withAction(new ExternalCallAction(ExternalCallRecords.validateKey(key), call));
    }

    /**
     * {@linkplain #cancelCall Cancels} the pending call with this key, if there is one, and makes a
     * new call with that key. The cancelled call may never run.
     *
     * @throws IllegalArgumentException if the key is invalid
     */
    @ApiMayChange
    public Builder<E, S> replaceCall(String key, ExternalCall<?> call) {
      return cancelCall(key).call(key, call);
    }

    /**
     * Cancels this state machine's pending external call with the given key, if there is one. Its
     * result or failure is never delivered, even if it is already parked. However, an attempt may
     * already have reached the external system, or may still reach it.
     *
     * @throws IllegalArgumentException if the key is invalid
     */
    @ApiMayChange
    public Builder<E, S> cancelCall(String key) {
      return withAction(new ExternalCallAction(ExternalCallRecords.validateKey(key), null));
    }

    private Builder<E, S> withAction(Action action) {
      createdParts.parts.add(action);
      return new Builder<>(events, new ActionChain(action, actions), createdParts);
    }

    /**
     * Completes the effect with a reply, which the caller receives after the commit.
     *
     * @param reply computes the reply from the state after this effect's events. It runs before the
     *     commit, so it must have no side effects
     * @param <R> the type of the reply
     */
    public <R> Effect<E, S, R> thenReply(Function<S, R> reply) {
      if (actions == null) {
        return new Effect<>(events, List.of(), reply);
      }
      List<Action> inOrder = new ArrayList<>();
      for (ActionChain it = actions; it != null; it = it.previous()) {
        inOrder.add(it.last());
      }
      Collections.reverse(inOrder);
      return new Effect<>(events, inOrder, reply);
    }
  }
}
