package io.tidemark.machines;

import akka.annotation.ApiMayChange;

/**
 * A request that may change the state of a state machine. Unlike an actor's message, it needs no
 * {@code replyTo} field, because Tidemark stores and delivers the reply.
 *
 * <pre>{@code
 * record Deposit(long cents) implements Command<Account, Balance> {}
 * }</pre>
 *
 * @param <S> the state type of the state machines that accept this command, or a supertype. Sending
 *     the command to another kind of state machine does not compile
 * @param <R> the type of the reply
 */
@ApiMayChange
public interface Command<S, R> {}
