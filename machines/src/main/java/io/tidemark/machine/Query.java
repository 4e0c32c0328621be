package io.tidemark.machine;

/**
 * A request that only reads a machine's state. It writes nothing, and any replica can answer it.
 *
 * @param <R> type of the answer
 */
public interface Query<R> {}
