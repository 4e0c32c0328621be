package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The functions that perform the {@linkplain ExternalCall external calls} of a state machine type.
 * Instances are immutable.
 *
 * <pre>{@code
 * machines.init(ORDER, ExternalCalls.on(Charge.class, payments::charge).on(Annul.class, payments::annul));
 * }</pre>
 *
 * <p>A function runs on the leader's node after the effect is committed, on a different thread from
 * the handlers. It is retried if it throws, returns a failed stage, or has no result after 30
 * seconds. The backoff grows from about a second to a minute, and retries never end. Therefore,
 * return a permanent refusal as an ordinary result, and use a timer if you need a deadline.
 *
 * <p>A result that arrives after the 30 seconds is still accepted. To bound memory, the oldest
 * overdue stage of a call class is cancelled once there are eight times as many as the class's
 * concurrency limit. A function that blocks counts against that limit until it returns. While
 * overdue functions block half of the limit, their calls are not retried.
 */
@ApiMayChange
public sealed interface ExternalCalls {
  /** The default limit on concurrent attempts, per call class, state machine type and node. */
  int DEFAULT_MAX_RUNNING = 64;

  /** Returns a chain without functions, for a type that makes no external calls. */
  static Chain none() {
    return Chain.EMPTY;
  }

  /** Returns a chain with one function, as described in {@link Chain#on(Class, Function)}. */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, function);
  }

  /**
   * Returns a chain with one function and its concurrency limit, as described in {@link
   * Chain#on(Class, int, Function)}.
   */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, int maxRunning, Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, maxRunning, function);
  }

  /** An immutable set of functions. Each method returns a new chain with one more function. */
  final class Chain implements ExternalCalls {
    private static final Chain EMPTY = new Chain(Map.of());
    private static final int MAX_RUNNING = 10_000;

    record Entry(int maxRunning, Function<Object, CompletionStage<?>> function) {}

    final Map<Class<?>, Entry> entries;

    private Chain(Map<Class<?>, Entry> entries) {
      this.entries = entries;
    }

    /**
     * Adds the function for a class of calls, with the concurrency limit {@link
     * #DEFAULT_MAX_RUNNING}.
     *
     * @param type a concrete class, or a sealed interface that stands for all its implementations
     * @param function performs one attempt and returns its result
     * @throws IllegalArgumentException if a class already has a function, or is abstract but not
     *     sealed
     */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
      return on(type, DEFAULT_MAX_RUNNING, function);
    }

    /**
     * Like {@link #on(Class, Function)}, but with a specific concurrency limit.
     *
     * @param maxRunning how many attempts of each class may run at once on one node, from 1 to
     *     10,000. Further calls of that class wait, without delaying other classes
     * @throws IllegalArgumentException also if the limit is out of range
     */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type, int maxRunning, Function<? super C, ? extends CompletionStage<R>> function) {
      Objects.requireNonNull(function, "function");
      if (maxRunning < 1 || maxRunning > MAX_RUNNING) {
        throw new IllegalArgumentException(
            "call %s: maxRunning = %s; allowed: 1 to %s"
                .formatted(type.getSimpleName(), maxRunning, MAX_RUNNING));
      }
      return new Chain(
          HandlerRegistry.plus(
              entries, type, new Entry(maxRunning, it -> function.apply(type.cast(it)))));
    }
  }
}
