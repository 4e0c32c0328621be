package io.tidemark.internal.retry;

import java.time.Duration;
import java.util.Optional;

/**
 * Decides how long a parent actor waits before it restarts a failed child. The pause doubles from
 * one second to one minute. If the child keeps failing after that, the parent is told to give up.
 */
public final class RestartBackoff {
  private static final long MAX_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

  private final Backoff backoff = new Backoff(Duration.ofSeconds(1).toNanos(), MAX_PAUSE_NANOS);
  private long restartedAtNanos;

  /**
   * Returns the pause before the next restart, or empty if the parent should give up. The backoff
   * is reset once the child has run for a minute without a failure.
   */
  public Optional<Duration> pauseAfterFailure(long nowNanos) {
    if (nowNanos - restartedAtNanos > MAX_PAUSE_NANOS) {
      backoff.reset();
    }
    if (backoff.lastDelay() == MAX_PAUSE_NANOS) {
      return Optional.empty();
    }
    restartedAtNanos = nowNanos + backoff.nextDelay();
    return Optional.of(Duration.ofNanos(backoff.lastDelay()));
  }
}
