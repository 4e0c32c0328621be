package io.tidemark.machines;

import akka.annotation.ApiMayChange;

/**
 * Decides how a state machine reacts to the result of a message or an external call that it has
 * sent. For {@link MachineType#onFailure}, the result is a {@link RequestFailure}.
 *
 * <p>Like a {@link CommandHandler}, it must have no side effects. If it throws, the result is
 * {@linkplain ParkedWork parked} (kept in the log and shown to operators) and the handler is
 * retried, but the request does not run again.
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 * @param <C> the type of the request
 * @param <R> the type of the result
 */
@FunctionalInterface
@ApiMayChange
public interface ResultHandler<E, S, C, R> {
  /**
   * Returns the effect of a result. The effect has no reply, because no caller is waiting.
   *
   * @param state the current state, which may have changed since the request was sent
   * @param request the command or external call that was sent
   * @param result the reply to that request
   * @param effects the factory for the returned effect, valid only for this invocation
   */
  Effect.Builder<E, S> apply(S state, C request, R result, Effects<E, S> effects);
}
