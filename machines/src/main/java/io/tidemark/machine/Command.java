package io.tidemark.machine;

/**
 * A request that may change a machine. It needs no {@code replyTo}, because the runtime stores and
 * delivers its reply.
 *
 * @param <R> type of the reply
 */
public interface Command<R> {}
