package io.tidemark.machines.internal.core.call;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Decides whether and when a state machine's failed external call (a side effect such as an HTTP
 * request) is retried, and how many attempts may run at once. It is the runtime's form of the
 * public {@code RetryPolicy}.
 */
public record ExternalCallPolicy(
    int concurrency,
    long timeoutMs,
    long initialBackoffMs,
    long maxBackoffMs,
    long maxAttempts,
    List<Class<?>> nonRetryable) {
  public static final ExternalCallPolicy DEFAULT =
      new ExternalCallPolicy(
          /* concurrency= */ 64,
          /* timeoutMs= */ SECONDS.toMillis(30),
          /* initialBackoffMs= */ SECONDS.toMillis(1),
          /* maxBackoffMs= */ MINUTES.toMillis(1),
          /* maxAttempts= */ Long.MAX_VALUE,
          /* nonRetryable= */ List.of());

  /** Limits the search through an exception's causes, which can form a cycle. */
  private static final int MAX_CAUSES = 16;

  public ExternalCallPolicy withConcurrency(int newConcurrency) {
    return new ExternalCallPolicy(
        newConcurrency, timeoutMs, initialBackoffMs, maxBackoffMs, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withTimeoutMs(long newTimeoutMs) {
    return new ExternalCallPolicy(
        concurrency, newTimeoutMs, initialBackoffMs, maxBackoffMs, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withBackoffMs(long initialMs, long maxMs) {
    return new ExternalCallPolicy(
        concurrency, timeoutMs, initialMs, maxMs, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withMaxAttempts(long newMaxAttempts) {
    return new ExternalCallPolicy(
        concurrency, timeoutMs, initialBackoffMs, maxBackoffMs, newMaxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withNonRetryable(Class<?> exception) {
    return new ExternalCallPolicy(
        concurrency,
        timeoutMs,
        initialBackoffMs,
        maxBackoffMs,
        maxAttempts,
        Stream.concat(nonRetryable.stream(), Stream.of(exception)).toList());
  }

  /**
   * Returns how many retries may run at once. Retries get half of the concurrency limit, or an
   * eighth while first attempts are waiting, but always at least one slot, so that they cannot
   * starve.
   */
  public int retryConcurrency(boolean hasWaitingFirstAttempts) {
    return Math.max(1, concurrency / (hasWaitingFirstAttempts ? 8 : 2));
  }

  /** Decides whether a failed attempt is retried and, if not, why the failure is final. */
  public StoredFailure.Kind classifyFailure(long attemptNumber, Throwable thrown) {
    if (thrown instanceof UnstorableResultException) {
      return StoredFailure.Kind.RESULT_NOT_STORED;
    } else if (nonRetryable.stream().anyMatch(it -> causesOf(thrown).anyMatch(it::isInstance))) {
      return StoredFailure.Kind.NOT_RETRYABLE;
    }
    return attemptNumber < maxAttempts
        ? StoredFailure.Kind.RETRYING
        : StoredFailure.Kind.ATTEMPTS_EXHAUSTED;
  }

  private static Stream<Throwable> causesOf(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /**
   * Returns the backoff after a failed attempt. Attempts are counted from 1.
   *
   * @param jitterSeed a value that differs between calls and determines the jitter
   */
  public long backoffMs(long attemptNumber, long jitterSeed) {
    long backoffMs =
        (long) Math.min((double) maxBackoffMs, initialBackoffMs * Math.pow(2, attemptNumber - 1.0));
    return backoffMs - ((jitterSeed * 0x9E3779B97F4A7C15L) >>> 24) % (backoffMs / 2 + 1);
  }
}
