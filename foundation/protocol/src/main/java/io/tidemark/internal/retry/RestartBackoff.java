package io.tidemark.internal.retry;

import java.time.Duration;
import java.util.Optional;

/**
 * Decides how long a parent actor waits before it restarts a failed child. The pause doubles from
 * one second to one minute. If the child keeps failing after that, the parent is told to give up.
 */
public final class RestartBackoff {
  private static final long LAST_NANOS = Duration.ofMinutes(1).toNanos();

  private final Backoff pauses = new Backoff(Duration.ofSeconds(1).toNanos(), LAST_NANOS);
  private long restartedAt;

  /**
   * Returns the pause before the next restart, or empty if the parent should give up. The backoff
   * is reset once the child has run for a minute without a failure.
   */
  public Optional<Duration> pauseAfterFailure(long nowNanos) {
    if (nowNanos - restartedAt > LAST_NANOS) {
      pauses.reset();
    }
    if (pauses.last() == LAST_NANOS) {
      return Optional.empty();
    }
    restartedAt = nowNanos + pauses.next();
    return Optional.of(Duration.ofNanos(pauses.last()));
  }
}
