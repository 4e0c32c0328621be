package io.tidemark.internal.security;

import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Logs at most one warning a minute, so that a remote peer cannot fill the disk by provoking
 * errors. This class is thread-safe.
 */
public final class RateLimitedLogger {
  private static final long PAUSE_NANOS = 60_000_000_000L;
  private static final int MAX_LENGTH = 500;

  private final Logger log;
  private long nextAt = System.nanoTime();
  private long skipped;

  public RateLimitedLogger(Logger log) {
    this.log = log;
  }

  /**
   * @param message may contain text from an untrusted peer
   */
  public synchronized void warn(Supplier<String> message) {
    long now = System.nanoTime();
    if (now - nextAt < 0) {
      skipped++;
      return;
    }
    String text = message.get();
    log.warn(
        "{} (logged at most once a minute; {} skipped before)",
        text.substring(0, Math.min(text.length(), MAX_LENGTH)),
        skipped);
    nextAt = now + PAUSE_NANOS;
    skipped = 0;
  }
}
