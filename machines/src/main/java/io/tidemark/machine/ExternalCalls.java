package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The functions that run a type's {@link ExternalCall calls}. Immutable.
 *
 * <pre>{@code
 * machines.init(ORDER, ExternalCalls.on(Charge.class, payments::charge).on(Annul.class, payments::annul));
 * }</pre>
 *
 * <p>A function runs on the machine's leader, after the commit, and not on the machine's thread.
 * After an exception, a failed stage or 30 s without a result, it runs again. The pauses grow from
 * about a second to a minute, and the retries never end. So return a refusal as a value, and use a
 * timer for a deadline. A late result still counts. When a class has eight times more late stages
 * than may run, the oldest is cancelled. A function that blocks counts as running until it returns.
 * While late ones block half of a class's places, their calls are not retried.
 */
@ApiMayChange
public sealed interface ExternalCalls {
  /** The default limit of running attempts, for each class of call, machine type and node. */
  int DEFAULT_MAX_RUNNING = 64;

  /** No functions. */
  static Chain none() {
    return Chain.EMPTY;
  }

  /** Begins with one function; see {@link Chain#on(Class, Function)}. */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, function);
  }

  /** Begins with one function; see {@link Chain#on(Class, int, Function)}. */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, int maxRunning, Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, maxRunning, function);
  }

  /** Functions to which more can be added. Each method returns a new chain. */
  final class Chain implements ExternalCalls {
    private static final Chain EMPTY = new Chain(Map.of());
    private static final int MAX_RUNNING = 10_000;

    record Entry(int maxRunning, Function<Object, CompletionStage<?>> function) {}

    final Map<Class<?>, Entry> entries;

    private Chain(Map<Class<?>, Entry> entries) {
      this.entries = entries;
    }

    /**
     * Adds the function of a class, or of each class of a sealed interface.
     *
     * @throws IllegalArgumentException when a class has a function already
     */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
      return on(type, DEFAULT_MAX_RUNNING, function);
    }

    /**
     * Adds a function with its own limit.
     *
     * @param maxRunning attempts of each class at a time on one node, from 1 to 10,000. Further
     *     calls of that class wait, and hold up no other class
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
