package io.tidemark.machines;

import akka.annotation.ApiMayChange;

/**
 * Decides which events a command causes and what it replies.
 *
 * <p>The handler runs only on the partition's leader and is not replayed during recovery, so it may
 * read a clock, and its logic may change between releases. It must have no side effects, because it
 * runs again if the leader fails before the commit. If it throws, the command fails with a {@link
 * MachineException} and the state remains unchanged.
 *
 * <p>The handler can also run twice for one command without any failure, even in production. To
 * detect handlers that modify a large state in place, Tidemark first runs a sample of the commands
 * on a copy of the state, and discards the effect of that run. Only one effect is ever applied.
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 * @param <C> the type of the command
 * @param <R> the type of the reply
 */
@FunctionalInterface
@ApiMayChange
public interface CommandHandler<E, S, C, R> {
  /**
   * Returns the effect of a command.
   *
   * @param state the current state, which the handler must not modify
   * @param command the command to handle
   * @param effects the factory for the returned effect, valid only for this invocation
   */
  Effect<E, S, R> apply(S state, C command, Effects<E, S> effects);
}
