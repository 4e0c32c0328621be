package io.tidemark.machine;

import akka.annotation.ApiMayChange;

/**
 * Decides what the result of a message or a call does. Like a {@link CommandHandler}, it must have
 * no side effects. If it throws, the result is parked and retried; the request does not run again.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 * @param <C> type of the request
 * @param <R> type of the result
 */
@FunctionalInterface
@ApiMayChange
public interface ResultHandler<E, S, C, R> {
  /** Returns the effect of the result on the current state. It has no reply. */
  Effect.Builder<E, S> apply(S state, C request, R result, Effects<E, S> effect);
}
