package io.tidemark.controller;

import io.tidemark.metadata.TopicConfig;
import io.tidemark.protocol.TopicName;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of topics with hot standbys. Those that could lose or block state are fixed (M4).
 */
final class StandbyTopics {
  private static final Map<String, String> FIXED =
      new TreeMap<>(
          Map.of(
              TopicConfig.CLEANUP_POLICY, "compact",
              TopicConfig.UNCLEAN_LEADER_ELECTION, "false",
              TopicConfig.RETENTION_BYTES, "unlimited",
              TopicConfig.RETENTION_TIME, "unlimited",
              TopicConfig.MAX_MESSAGE_BYTES, "1052672",
              TopicConfig.TIMESTAMP_TYPE, "CreateTime",
              // The timestamps never go back, even after a leader whose clock was far ahead.
              TopicConfig.TIMESTAMP_AFTER_MAX, "unlimited",
              TopicConfig.TIMESTAMP_BEFORE_MAX, "unlimited"));

  private StandbyTopics() {}

  /** The defaults of a new topic. Those with standbys do not depend on the node's. */
  static Map<String, String> defaults(String topic, Map<String, String> ofNode) {
    if (!TopicName.hasStandbys(topic)) {
      return ofNode;
    }
    Map<String, String> defaults = new TreeMap<>(FIXED);
    defaults.put(TopicConfig.MIN_INSYNC_REPLICAS, "2");
    return defaults;
  }

  /** Describes why the topic cannot have these settings; null if it can. */
  static String problemOf(String topic, Map<String, String> configs) {
    for (Map.Entry<String, String> fixed : FIXED.entrySet()) {
      String value = configs.get(fixed.getKey());
      if (value != null && !value.equals(fixed.getValue()) && TopicName.hasStandbys(topic)) {
        return "%s = %s; allowed: %s, because the topic holds replicated state"
            .formatted(fixed.getKey(), value, fixed.getValue());
      }
    }
    return null;
  }
}
