package io.tidemark.machines;

import akka.annotation.ApiMayChange;

/**
 * A request that reads the state of a state machine without changing it. A query writes nothing to
 * the log, and any replica can answer it.
 *
 * @param <S> the state type of the state machines that accept this query, or a supertype. Sending
 *     the query to another kind of state machine does not compile
 * @param <R> the type of the answer
 */
@ApiMayChange
public interface Query<S, R> {}
