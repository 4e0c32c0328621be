/**
 * Decides when a request is retried, and when the next batch of requests (a round) starts. All
 * attempts of a request share one ID, so a late response still counts. The classes are pure and not
 * thread-safe; times are monotonic and not negative. {@code RetryState}, {@code InFlightRequests}
 * and {@code Backoff} work with any unit of time, and the other classes use nanoseconds. Start with
 * {@code RetryState} and {@code RoundPacer}.
 */
package io.tidemark.internal.retry;
