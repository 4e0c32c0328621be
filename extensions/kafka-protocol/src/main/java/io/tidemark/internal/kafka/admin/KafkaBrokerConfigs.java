package io.tidemark.internal.kafka.admin;

import com.typesafe.config.Config;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.common.NewTopicDefaults;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RuntimeSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Presents a node's settings under Kafka's broker setting names, such as {@code num.partitions},
 * for DescribeConfigs responses. Tidemark has no {@code server.properties}, but Kafka clients and
 * admin UIs base decisions on some of these values, so this class derives them from Tidemark's
 * configuration.
 */
final class KafkaBrokerConfigs {
  private KafkaBrokerConfigs() {}

  /** Describes the read-only broker settings that are derived from this node's configuration. */
  static List<DescribeConfigsResourceResult> describeStaticConfigs(
      int brokerId, KafkaSettings settings, MetadataImage image) {
    NewTopicDefaults topics = settings.newTopics();
    TopicConfig topicDefaults = TopicConfig.parse(topics.configs());
    long retentionMs = topicDefaults.retentionMs();
    Map<String, Object> values = new TreeMap<>();
    values.put("node.id", brokerId);
    values.put("broker.id", brokerId);
    values.put(
        "advertised.listeners",
        settings.security().protocol() + "://" + settings.advertisedAddress());
    values.put("auto.create.topics.enable", topics.autoCreate());
    values.put("delete.topic.enable", true);
    values.put("num.partitions", topics.partitions());
    values.put("default.replication.factor", topics.effectiveReplicationFactor(image));
    values.put("log.dirs", settings.directory());
    values.put(
        "log.cleanup.policy", topics.configs().getOrDefault(TopicConfig.CLEANUP_POLICY, "delete"));
    values.put(
        "log.message.timestamp.type",
        topicDefaults.timestamps().logAppendTime() ? "LogAppendTime" : "CreateTime");
    values.put("log.retention.bytes", topicDefaults.retentionBytes());
    values.put("log.retention.ms", retentionMs);
    values.put(
        "log.retention.hours",
        retentionMs < 0
            ? -1
            : (int) Math.min(Integer.MAX_VALUE, Duration.ofMillis(retentionMs).toHours()));
    values.put(
        "message.max.bytes", Math.min(topicDefaults.maxMessageBytes(), image.maxBatchBytes()));
    values.put("min.insync.replicas", topicDefaults.minInsyncReplicas());
    values.put("unclean.leader.election.enable", topicDefaults.uncleanLeaderElection());
    values.put("offsets.retention.minutes", offsetsRetentionMinutes(settings.nodeConfig()));
    values.put("transaction.max.timeout.ms", TransactionRequest.InitProducer.MAX_TIMEOUT_MS);
    List<DescribeConfigsResourceResult> entries = new ArrayList<>();
    values.forEach(
        (name, value) ->
            entries.add(
                KafkaTopicConfigs.configEntry(
                        name, value.toString(), typeOf(value), ConfigSource.STATIC_BROKER_CONFIG)
                    .setReadOnly(true)));
    return entries;
  }

  /** Kafka's setting has no value for an unlimited retention, so its maximum stands for that. */
  private static int offsetsRetentionMinutes(Config config) {
    String path = "tidemark.groups.offsets-retention";
    return config.getString(path).equals("unlimited")
        ? Integer.MAX_VALUE
        : (int) config.getDuration(path).toMinutes();
  }

  /**
   * Describes the broker settings that were changed at run time.
   *
   * @param broker the broker's ID, or empty for the defaults of all brokers
   */
  static List<DescribeConfigsResourceResult> describeDynamicConfigs(
      String broker, RuntimeSettings settings) {
    Map<String, DescribeConfigsResourceResult> entries = new TreeMap<>();
    for (String owner : List.of("", broker)) {
      ConfigSource source =
          owner.isEmpty()
              ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG
              : ConfigSource.DYNAMIC_BROKER_CONFIG;
      settings
          .of(new SettingsOwner(SettingsOwner.Kind.BROKER, owner))
          .forEach(
              (name, value) -> {
                ConfigDef.Type type =
                    name.endsWith(".rate") ? ConfigDef.Type.LONG : ConfigDef.Type.BOOLEAN;
                entries.put(name, KafkaTopicConfigs.configEntry(name, value, type, source));
              });
    }
    return List.copyOf(entries.values());
  }

  private static ConfigDef.Type typeOf(Object value) {
    if (value instanceof Number) {
      return value instanceof Long ? ConfigDef.Type.LONG : ConfigDef.Type.INT;
    }
    return value instanceof Boolean ? ConfigDef.Type.BOOLEAN : ConfigDef.Type.STRING;
  }
}
