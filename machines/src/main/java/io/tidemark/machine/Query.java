package io.tidemark.machine;

/**
 * A request that only reads a machine's state. It writes nothing, and any replica can answer it.
 *
 * @param <S> type of the state of the machines that take it, or a supertype. Sending it to another
 *     machine does not compile
 * @param <R> type of the answer
 */
public interface Query<S, R> {}
