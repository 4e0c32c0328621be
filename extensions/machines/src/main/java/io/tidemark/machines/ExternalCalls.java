package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The functions that perform the {@linkplain ExternalCall external calls} of a state machine type,
 * which are side effects such as requests to a payment service. Register one function for each
 * class of call. Instances are immutable.
 *
 * <pre>{@code
 * machines.init(ORDER, ExternalCalls.on(Charge.class, payments::charge).on(Annul.class, payments::annul));
 * }</pre>
 *
 * <p>A function runs on the leader's node after the {@link Effect} that requested the call is
 * committed, on a different thread from the state machine's handlers. An attempt fails if the
 * function throws, returns a failed stage or times out. The {@link RetryPolicy} that was registered
 * with the function then decides whether the call is retried, or the state machine's {@linkplain
 * MachineType#onFailure failure handler} runs.
 *
 * <p>A function that blocks is not interrupted at its timeout. It counts against the policy's
 * concurrency limit until it returns, and the call's next attempt on that node waits until then.
 */
@ApiMayChange
public sealed interface ExternalCalls {

  /** Returns a chain without functions, for a type that makes no external calls. */
  static Chain none() {
    return Chain.EMPTY;
  }

  /** Returns a chain with one function, as described in {@link Chain#on(Class, Function)}. */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, function);
  }

  /** Returns a chain with one function, as described in {@link Chain#on(Class, BiFunction)}. */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type, BiFunction<? super C, CallAttempt, ? extends CompletionStage<R>> function) {
    return none().on(type, function);
  }

  /**
   * Returns a chain with one function, as described in {@link Chain#on(Class, RetryPolicy,
   * Function)}.
   */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type,
      RetryPolicy policy,
      Function<? super C, ? extends CompletionStage<R>> function) {
    return none().on(type, policy, function);
  }

  /**
   * Returns a chain with one function, as described in {@link Chain#on(Class, RetryPolicy,
   * BiFunction)}.
   */
  static <R, C extends ExternalCall<R>> Chain on(
      Class<C> type,
      RetryPolicy policy,
      BiFunction<? super C, CallAttempt, ? extends CompletionStage<R>> function) {
    return none().on(type, policy, function);
  }

  /** An immutable set of functions. Each method returns a new chain with one more function. */
  final class Chain implements ExternalCalls {
    private static final Chain EMPTY = new Chain(Map.of());

    record Entry(
        RetryPolicy policy, BiFunction<Object, CallAttempt, CompletionStage<?>> function) {}

    final Map<Class<?>, Entry> entries;

    private Chain(Map<Class<?>, Entry> entries) {
      this.entries = entries;
    }

    /**
     * Adds the function for a class of calls, with the {@linkplain RetryPolicy#defaults default
     * retry policy}.
     *
     * @param type a concrete class, or a sealed interface that stands for all its implementations
     * @param function performs one attempt and returns its result
     * @throws IllegalArgumentException if a class already has a function, or is abstract but not
     *     sealed
     */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type, Function<? super C, ? extends CompletionStage<R>> function) {
      return on(type, RetryPolicy.defaults(), function);
    }

    /**
     * Like {@link #on(Class, Function)}, for a function that needs the call's ID or the attempt's
     * number.
     */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type, BiFunction<? super C, CallAttempt, ? extends CompletionStage<R>> function) {
      return on(type, RetryPolicy.defaults(), function);
    }

    /** Like {@link #on(Class, Function)}, with a specific retry policy. */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type,
        RetryPolicy policy,
        Function<? super C, ? extends CompletionStage<R>> function) {
      Objects.requireNonNull(function, "function");
      return on(type, policy, (C call, CallAttempt attempt) -> function.apply(call));
    }

    /** Like {@link #on(Class, BiFunction)}, with a specific retry policy. */
    public <R, C extends ExternalCall<R>> Chain on(
        Class<C> type,
        RetryPolicy policy,
        BiFunction<? super C, CallAttempt, ? extends CompletionStage<R>> function) {
      Objects.requireNonNull(policy, "policy");
      Objects.requireNonNull(function, "function");
      Entry entry = new Entry(policy, (call, attempt) -> function.apply(type.cast(call), attempt));
      return new Chain(HandlerRegistry.withHandler(entries, type, entry));
    }
  }
}
