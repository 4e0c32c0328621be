package io.tidemark.kafka.admin;

import io.tidemark.metadata.Topic;
import io.tidemark.metadata.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Translates the settings of topics between Kafka's names and units, and Tidemark's. */
final class TopicSettings {
  /** Not a setting, but a notice in the description of a topic that asks for compaction. */
  private static final String COMPACTION = "tidemark.compaction";

  private static final Map<String, String> NAMES =
      Map.of(
          "cleanup.policy",
          TopicConfig.CLEANUP_POLICY,
          "max.message.bytes",
          TopicConfig.MAX_MESSAGE_BYTES,
          "message.timestamp.after.max.ms",
          TopicConfig.TIMESTAMP_AFTER_MAX,
          "min.insync.replicas",
          TopicConfig.MIN_INSYNC_REPLICAS,
          "retention.bytes",
          TopicConfig.RETENTION_BYTES,
          "retention.ms",
          TopicConfig.RETENTION_TIME,
          "unclean.leader.election.enable",
          TopicConfig.UNCLEAN_LEADER_ELECTION);

  /** −1, or a time of more than three centuries. */
  private static final Pattern FOREVER = Pattern.compile("-1|\\d{14,}");

  private TopicSettings() {}

  /** Tidemark's name. An unknown one stays as it is, for the controller to reject. */
  static String nameOf(String kafkaName) {
    return NAMES.getOrDefault(kafkaName, kafkaName);
  }

  /** Adds one of Kafka's settings to Tidemark's. A null value means the default. */
  static void put(String name, String value, Map<String, String> configs) {
    if (value != null && !name.equals(COMPACTION)) {
      configs.put(nameOf(name), valueOf(name, value.strip()));
    }
  }

  private static String valueOf(String name, String value) {
    return switch (name) {
      case "retention.bytes" -> value.equals("-1") ? "unlimited" : value;
      case "retention.ms", "message.timestamp.after.max.ms" ->
          FOREVER.matcher(value).matches()
              ? "unlimited"
              : (value.equals("0") ? "1" : value) + " ms";
      case "cleanup.policy" -> value.replace(" ", "");
      default -> value;
    };
  }

  /** All settings that apply to the topic, under Kafka's names. */
  static Map<String, String> valuesOf(Topic topic) {
    TopicConfig config = topic.config();
    Map<String, String> values = new TreeMap<>(topic.configs());
    values.keySet().retainAll(TopicConfig.WITHOUT_EFFECT);
    values.putIfAbsent("compression.type", "producer");
    values.putIfAbsent("message.timestamp.type", "CreateTime");
    values.put(
        "cleanup.policy", topic.configs().getOrDefault(TopicConfig.CLEANUP_POLICY, "delete"));
    values.put("max.message.bytes", String.valueOf(config.maxMessageBytes()));
    long afterMax = config.timestampAfterMaxMs();
    values.put(
        "message.timestamp.after.max.ms",
        String.valueOf(afterMax == TopicConfig.UNLIMITED ? Long.MAX_VALUE : afterMax));
    values.put("min.insync.replicas", String.valueOf(config.minInsyncReplicas()));
    values.put("retention.bytes", String.valueOf(config.retentionBytes()));
    values.put("retention.ms", String.valueOf(config.retentionMs()));
    values.put("unclean.leader.election.enable", String.valueOf(config.uncleanLeaderElection()));
    return values;
  }

  static List<DescribeConfigsResourceResult> describe(Topic topic) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    valuesOf(topic)
        .forEach(
            (name, value) ->
                all.add(
                    entry(
                        name,
                        value,
                        topic.configs().containsKey(nameOf(name))
                            ? ConfigSource.TOPIC_CONFIG
                            : ConfigSource.DEFAULT_CONFIG)));
    if (TopicConfig.keepsEveryRecord(topic.configs())) {
      all.add(
          entry(COMPACTION, "none (keeps every record)", ConfigSource.TOPIC_CONFIG)
              .setReadOnly(true));
    }
    return all;
  }

  static DescribeConfigsResourceResult entry(String name, String value, ConfigSource source) {
    return new DescribeConfigsResourceResult()
        .setName(name)
        .setValue(value)
        .setConfigSource(source.id())
        .setDocumentation(null)
        .setSynonyms(
            List.of(
                new DescribeConfigsSynonym().setName(name).setValue(value).setSource(source.id())));
  }
}
