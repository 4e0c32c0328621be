package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.core.call.ExternalCallPolicy;
import java.time.Duration;
import java.util.Objects;

/**
 * Sets the timeout, backoff, concurrency limit and maximum number of attempts for one Java class of
 * {@linkplain ExternalCall external calls}, such as {@code ChargeCard}. Register it in {@link
 * ExternalCalls} together with the function that performs those calls. Instances are immutable, so
 * each {@code with} method returns a new policy.
 *
 * <pre>{@code
 * RetryPolicy.defaults()
 *     .withTimeout(Duration.ofSeconds(10))
 *     .withMaxAttempts(5)
 *     .withNonRetryable(InvalidAddressException.class);
 * }</pre>
 *
 * <p>A policy is not stored with the calls, so a changed policy also applies to the next attempts
 * of pending calls.
 */
@ApiMayChange
public final class RetryPolicy {
  private static final int MAX_CONCURRENCY = 10_000;
  private static final Duration MAX_DURATION = Duration.ofDays(365);
  private static final RetryPolicy DEFAULTS = new RetryPolicy(ExternalCallPolicy.DEFAULT);

  final ExternalCallPolicy settings;

  private RetryPolicy(ExternalCallPolicy settings) {
    this.settings = settings;
  }

  /**
   * Returns a policy with a timeout of 30 seconds, a backoff from a second to a minute, and a
   * concurrency of 64. It retries every exception and never gives up.
   */
  public static RetryPolicy defaults() {
    return DEFAULTS;
  }

  /**
   * Sets how long an attempt may take, not counting the time that it waits for its turn. After the
   * timeout, the attempt has failed with a {@link java.util.concurrent.TimeoutException}: its stage
   * is cancelled, and a later result is ignored. Cancelling a stage does not always stop the work
   * behind it, so choose a timeout above that of the client which the function uses.
   *
   * <p>An idle partition may notice a timeout up to a second late.
   *
   * @throws IllegalArgumentException unless the timeout is between 1 ms and 365 days
   */
  public RetryPolicy withTimeout(Duration timeout) {
    return new RetryPolicy(settings.withTimeoutMs(toValidMillis("timeout", timeout)));
  }

  /**
   * Sets the pause between attempts, which doubles after each failure. Every pause is shortened by
   * up to half, so that calls that failed together are not retried together.
   *
   * @throws IllegalArgumentException unless both durations are between 1 ms and 365 days, and in
   *     ascending order
   */
  public RetryPolicy withBackoff(Duration initial, Duration max) {
    require(
        initial.compareTo(max) <= 0, "initial backoff", initial, "at most the maximum of " + max);
    return new RetryPolicy(
        settings.withBackoffMs(
            toValidMillis("initial backoff", initial), toValidMillis("maximum backoff", max)));
  }

  /**
   * Gives up after this many failed attempts, and runs the {@linkplain MachineType#onFailure
   * failure handler}. The count survives failovers and restarts. However, an attempt whose outcome
   * is lost in a crash is not counted, so even a maximum of 1 does not mean "at most once".
   *
   * @throws IllegalArgumentException if the number is less than 1
   */
  public RetryPolicy withMaxAttempts(int attempts) {
    require(attempts >= 1, "maximum number of attempts", attempts, "at least 1");
    return new RetryPolicy(settings.withMaxAttempts(attempts));
  }

  /**
   * Gives up immediately if an attempt's exception, or one of its causes, is an instance of this
   * class. Call this method once for each such class.
   */
  public RetryPolicy withNonRetryable(Class<? extends Throwable> exception) {
    return new RetryPolicy(
        settings.withNonRetryable(Objects.requireNonNull(exception, "exception")));
  }

  /**
   * Sets how many attempts may run at once, per call class, state machine type and node. Retries
   * may use half of this limit, or an eighth while first attempts are waiting, but at least 1, so
   * that failing calls leave room for new calls. Asynchronous work that continues after a
   * {@linkplain #withTimeout timeout} no longer counts against the limit.
   *
   * @throws IllegalArgumentException unless the limit is between 1 and 10,000
   */
  public RetryPolicy withConcurrency(int limit) {
    require(
        limit >= 1 && limit <= MAX_CONCURRENCY,
        "concurrency",
        limit,
        "between 1 and " + MAX_CONCURRENCY);
    return new RetryPolicy(settings.withConcurrency(limit));
  }

  /** Converts a duration to milliseconds, and throws unless it is between 1 ms and 365 days. */
  private static long toValidMillis(String name, Duration value) {
    boolean isInRange =
        value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(MAX_DURATION) <= 0;
    require(isInRange, name, value, "between 1 ms and 365 days");
    return value.toMillis();
  }

  private static void require(boolean isValid, String name, Object value, String allowed) {
    if (!isValid) {
      throw new IllegalArgumentException(
          "The %s of a retry policy must be %s, but is %s.".formatted(name, allowed, value));
    }
  }
}
