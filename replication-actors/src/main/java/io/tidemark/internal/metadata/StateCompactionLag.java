package io.tidemark.internal.metadata;

import static io.tidemark.internal.metadata.TopicConfig.MAX_COMPACTION_LAG;
import static io.tidemark.internal.metadata.TopicConfig.MIN_COMPACTION_LAG;

import io.tidemark.internal.protocol.TopicName;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Derives the maximum compaction lag of a state machine or journal topic from its retention, which
 * is stored as the minimum compaction lag.
 *
 * <p>Erasing deleted data rewrites the whole log, and a replica can collect deletions only for the
 * time between the two lags. With a fixed maximum of a week, a log with a week of history would be
 * rewritten several times a day.
 *
 * <p>Invariant: the derived lag is never stored. It therefore falls again with the retention, and
 * cannot be mistaken for an erasure deadline that an operator has set.
 */
final class StateCompactionLag {
  private static final long TIME_FOR_ERASURE_MS = TimeUnit.DAYS.toMillis(6);

  private StateCompactionLag() {}

  /**
   * Returns the maximum lag that replaces the stored one, if the retention requires a longer lag.
   *
   * @param explicitConfigs the topic's explicit settings, which need not be valid
   */
  static OptionalLong raisedMaxLagMs(
      String topic, Map<String, String> explicitConfigs, Map<String, String> defaults) {
    if (!TopicName.hasStandbys(topic)) {
      return OptionalLong.empty();
    }
    boolean isSetByOperator = explicitConfigs.containsKey(MAX_COMPACTION_LAG);
    long retentionMs = parseMillis(explicitConfigs.get(MIN_COMPACTION_LAG));
    long storedMs =
        parseMillis((isSetByOperator ? explicitConfigs : defaults).get(MAX_COMPACTION_LAG));
    if (retentionMs <= 0 || storedMs <= 0) {
      return OptionalLong.empty();
    }
    long neededMs = storedMs;
    if (!isSetByOperator) {
      neededMs = retentionMs + Math.min(TIME_FOR_ERASURE_MS, Long.MAX_VALUE - retentionMs);
    } else if (TopicName.isStateMachineTopic(topic)) {
      // A deployment may declare a retention beyond the operator's deadline. For a journal, the
      // operator sets both lags, so such a conflict is rejected instead.
      neededMs = retentionMs;
    }
    return neededMs > storedMs ? OptionalLong.of(neededMs) : OptionalLong.empty();
  }

  /**
   * Parses a setting in milliseconds. Returns 0 if the value is missing or malformed, and leaves it
   * to {@link TopicConfig} to report a malformed one.
   */
  private static long parseMillis(@Nullable String value) {
    try {
      return value == null ? 0 : Long.parseLong(value);
    } catch (NumberFormatException e) {
      return 0;
    }
  }
}
