package io.tidemark.machine;

/**
 * Decides what a command does. It runs only on the leader, so it may read a clock, and may change
 * between releases. It must have no side effects, because it runs again if its leader fails before
 * the commit. If it throws, only this command fails.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 * @param <C> type of the command
 * @param <R> type of the reply
 */
@FunctionalInterface
public interface CommandHandler<E, S, C, R> {
  /** Returns the effect of the command on this state. */
  Effect<E, S, R> apply(S state, C command, Effects<E, S> effect);
}
