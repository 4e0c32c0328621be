package io.tidemark.internal.text;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which repetitions of a log line to write. A lasting condition, such as a failed disk,
 * recurs with every retry, and would otherwise bury the lines that explain it. Its first occurrence
 * is logged at once, and later ones once a minute, with the number of lines left out. This class is
 * thread-safe.
 */
public final class LogThrottle {
  static final long INTERVAL_NANOS = MINUTES.toNanos(1);

  /**
   * The maximum number of conditions to remember. The least recently seen condition is evicted
   * first.
   */
  static final int MAX_CONDITIONS = 100;

  private static final class Condition {
    private long loggedAtNanos;
    private long omittedLines;
  }

  private final Map<String, Condition> conditions =
      new LinkedHashMap<>(
          /* initialCapacity= */ 16, /* loadFactor= */ 0.75f, /* accessOrder= */ true);

  /**
   * Records an occurrence of a condition. Returns nothing if its line should be omitted, and
   * otherwise the text to append to the line, which is empty unless lines have been omitted.
   *
   * @param nowNanos a monotonic time in nanoseconds
   */
  public synchronized Optional<String> record(String conditionName, long nowNanos) {
    Condition previous = conditions.get(conditionName);
    if (previous != null && nowNanos - previous.loggedAtNanos < INTERVAL_NANOS) {
      previous.omittedLines++;
      return Optional.empty();
    }
    Condition logged = new Condition();
    logged.loggedAtNanos = nowNanos;
    conditions.put(conditionName, logged);
    if (conditions.size() > MAX_CONDITIONS) {
      conditions.remove(conditions.keySet().iterator().next());
    }
    if (previous == null || previous.omittedLines == 0) {
      return Optional.of("");
    }
    long seconds = NANOSECONDS.toSeconds(nowNanos - previous.loggedAtNanos);
    return Optional.of(
        " (%s more like this in the last %s s were not logged)"
            .formatted(previous.omittedLines, seconds));
  }
}
