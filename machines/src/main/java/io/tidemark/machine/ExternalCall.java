package io.tidemark.machine;

import akka.annotation.ApiMayChange;

/**
 * A machine's request to the outside, such as a payment API or an actor. It is stored like an
 * event, and {@link ExternalCalls} has its function.
 *
 * <p>It runs at least once, so give it an idempotency key for the other side. Use a business ID,
 * such as the order's.
 *
 * @param <R> type of the result
 */
@ApiMayChange
public interface ExternalCall<R> extends Request<R> {}
