package io.tidemark.machine.internal.core.call;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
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
      new ExternalCallPolicy(/* concurrency= */ 64, /* timeoutMs= */ SECONDS.toMillis(30), /* initialBackoffMs= */ SECONDS.toMillis(1), /* maxBackoffMs= */ MINUTES.toMillis(1), /* maxAttempts= */ Long.MAX_VALUE, /* nonRetryable= */ List.of());

  /** Limits the search through an exception's causes, which can form a cycle. */
  private static final int MAX_CAUSES = 16;

  public ExternalCallPolicy withConcurrency(int other) {
    return new ExternalCallPolicy(
        other, timeoutMs, initialBackoffMs, maxBackoffMs, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withTimeoutMs(long other) {
    return new ExternalCallPolicy(
        concurrency, other, initialBackoffMs, maxBackoffMs, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withBackoffMs(long initial, long max) {
    return new ExternalCallPolicy(concurrency, timeoutMs, initial, max, maxAttempts, nonRetryable);
  }

  public ExternalCallPolicy withMaxAttempts(long other) {
    return new ExternalCallPolicy(
        concurrency, timeoutMs, initialBackoffMs, maxBackoffMs, other, nonRetryable);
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

  /** Returns how many retries may run at once. Retries get half of the concurrency limit, or an eighth while first attempts are waiting, but always at least one slot, so that they cannot starve. */
  public int retryConcurrency(boolean firstAttemptsWait) {
    return Math.max(1, concurrency / (firstAttemptsWait ? 8 : 2));
  }

  /** Decides whether a failed attempt is retried and, if not, why the failure is final. */
  public StoredFailure.Kind classify(long attempt, Throwable thrown) {
    if (thrown instanceof UnstorableResultException) {
      return StoredFailure.Kind.RESULT_NOT_STORED;
    } else if (nonRetryable.stream().anyMatch(it -> causesOf(thrown).anyMatch(it::isInstance))) {
      return StoredFailure.Kind.NOT_RETRYABLE;
    }
    return attempt < maxAttempts
        ? StoredFailure.Kind.RETRYING
        : StoredFailure.Kind.ATTEMPTS_EXHAUSTED;
  }

  private static Stream<Throwable> causesOf(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /**
   * Returns the backoff after a failed attempt. Attempts are counted from 1.
   *
   * @param salt a value that differs between calls and determines the jitter
   */
  public long backoffMs(long attempt, long salt) {
    long pauseMs =
        (long) Math.min((double) maxBackoffMs, initialBackoffMs * Math.pow(2, attempt - 1.0));
    return pauseMs - ((salt * 0x9E3779B97F4A7C15L) >>> 24) % (pauseMs / 2 + 1);
  }
}
