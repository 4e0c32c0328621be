package io.tidemark.client.internal.core.consumer;

import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Decides whether a record whose handler has failed is tried again or becomes a dead letter.
 *
 * @param attempts how often the handler is called for one record at most
 * @param backoff the pause after the first attempt
 */
public record HandlerRetryPolicy(int attempts, Duration backoff) {
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  /** Enough doublings to take any backoff to the maximum, and too few to overflow. */
  private static final int MAX_DOUBLINGS = 36;

  /** Bounds the search through a failure's causes, which may form a cycle. */
  private static final int MAX_CAUSES = 100;

  public HandlerRetryPolicy {
    if (attempts < 1) {
      throw new IllegalArgumentException(
          "invalid number of %s attempts; allowed: at least 1".formatted(attempts));
    }
    if (backoff.isNegative() || backoff.compareTo(MAX_BACKOFF) > 0) {
      throw new IllegalArgumentException(
          "invalid backoff of %s; allowed: from zero to 1 minute".formatted(backoff));
    }
  }

  /**
   * Returns whether a failure may be the record's fault. A missing class, a full heap or an
   * interrupted thread says nothing about the record, even if another exception wraps it.
   */
  public static boolean mayBeCausedByRecord(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .noneMatch(it -> it instanceof Error || it instanceof InterruptedException);
  }

  /** Returns the pause after a failed attempt, of which the first has the number 1. */
  public Duration backoffAfter(int attempt) {
    Duration doubled = backoff.multipliedBy(1L << Math.min(attempt - 1, MAX_DOUBLINGS));
    return doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
  }
}
