package io.tidemark.internal.storage.directory;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;

/**
 * What a node remembers about its clock across restarts. The node of a single-node cluster has no
 * other clock to compare with, so it pauses time-based retention for a while after its clock has
 * jumped ahead, instead of deleting records too early. The checkpoint lets it notice a jump that
 * happened while it was down, and continue a pause instead of starting it again.
 *
 * @param trustedTimeMs the wall-clock time minus any jump that the node does not trust yet, in ms
 *     since the epoch
 * @param pausedMs how long the node has run with deletion paused; 0 if there is no pause
 */
public record ClockCheckpoint(long trustedTimeMs, long pausedMs) {
  /** Stands in for an unreadable checkpoint. Any current time then counts as a jump. */
  public static final ClockCheckpoint UNKNOWN = new ClockCheckpoint(0, 0);

  private static final long TIME_STEP_MS = MINUTES.toMillis(10);
  private static final long PAUSE_STEP_MS = SECONDS.toMillis(10);

  /** Returns whether this checkpoint differs enough from the stored one to be worth a write. */
  public boolean supersedes(ClockCheckpoint stored) {
    return Math.abs(trustedTimeMs - stored.trustedTimeMs) > TIME_STEP_MS
        || Math.abs(pausedMs - stored.pausedMs) >= PAUSE_STEP_MS;
  }

  String format() {
    return Instant.ofEpochMilli(trustedTimeMs)
        + (pausedMs == 0 ? "" : " " + Duration.ofMillis(pausedMs));
  }

  /** Parses the output of {@link #format}, or returns {@link #UNKNOWN} if the text is damaged. */
  static ClockCheckpoint parse(String text) {
    String[] fields = text.split(" ", 2);
    try {
      return new ClockCheckpoint(
          Instant.parse(fields[0]).toEpochMilli(),
          fields.length == 1 ? 0 : Duration.parse(fields[1]).toMillis());
    } catch (DateTimeException | ArithmeticException damaged) {
      return UNKNOWN;
    }
  }
}
