/**
 * The one way to repeat a request: a late answer to the same question counts. And the one way to
 * pace rounds. These classes are pure, and not thread-safe. Times are monotonic, not negative, and
 * in the caller's unit.
 */
package io.tidemark.retry;
