package io.tidemark.internal.security;

import io.tidemark.internal.text.LogThrottle;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Logs at most one warning a minute, so that a remote peer cannot fill the disk by provoking
 * errors. This class is thread-safe.
 */
public final class RateLimitedLogger {
  private static final int MAX_LENGTH = 500;

  private final Logger log;
  private final LogThrottle throttle = new LogThrottle();

  public RateLimitedLogger(Logger log) {
    this.log = log;
  }

  /**
   * Logs a warning, unless one was logged within the last minute. The message is truncated, because
   * it may contain text from an untrusted peer.
   *
   * @param message is evaluated only if the warning is logged
   */
  public void warn(Supplier<String> message) {
    // All messages count as one condition, because a peer can vary their text.
    Optional<String> summary = throttle.record("", System.nanoTime());
    if (summary.isPresent()) {
      String text = message.get();
      log.warn("{}{}", text.substring(0, Math.min(text.length(), MAX_LENGTH)), summary.get());
    }
  }
}
