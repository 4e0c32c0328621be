package io.tidemark.machine;

/**
 * A request that may change a machine. It needs no {@code replyTo}, because the runtime stores and
 * delivers its reply.
 *
 * @param <S> type of the state of the machines that take it, or a supertype. Sending it to another
 *     machine does not compile
 * @param <R> type of the reply
 */
public interface Command<S, R> extends Request<R> {}
