package io.tidemark.machines;

import akka.annotation.ApiMayChange;

/**
 * A side effect that a state machine requests with {@link Effect.Builder#call}, such as a request
 * to a payment service. The call is plain data that is stored like an event. The function that
 * performs it is registered in {@link ExternalCalls}.
 *
 * <p>Because a call may run more than once, give the external system an idempotency key with which
 * it can detect duplicates, such as {@link CallAttempt#callId}.
 *
 * @param <R> the type of the result
 */
@ApiMayChange
public interface ExternalCall<R> extends Request<R> {}
