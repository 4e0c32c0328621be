package io.tidemark.internal.kafka.admin;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.ValidString.in;

import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.settings.TopicSettingAliases;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ValidList;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/**
 * Validates and describes topic settings under Kafka's names and units, such as {@code
 * retention.ms}, for the admin requests that create, configure or describe topics.
 *
 * <p>Values are validated with Kafka's types and ranges. Kafka settings that have no effect in
 * Tidemark, such as {@code segment.ms}, are accepted so that existing tools keep working. If a
 * topic sets any of them, its DescribeConfigs response names them in an extra, read-only entry
 * called {@code tidemark.without.effect}.
 */
final class KafkaTopicConfigs {
  /** The name of the read-only entry that lists which of a topic's settings Tidemark ignores. */
  private static final String WITHOUT_EFFECT = "tidemark.without.effect";

  private static final Pattern THROTTLED_REPLICA = Pattern.compile("\\*|\\d+:\\d+|");

  /**
   * The type, default and allowed values of one of Kafka's topic settings.
   *
   * @param validator validates a value, or is null if every value of the type is allowed
   */
  private record Definition(
      ConfigDef.Type type, Object defaultValue, @Nullable Validator validator) {}

  private static final Map<String, Definition> DEFINITIONS = new TreeMap<>();

  static {
    define("cleanup.policy", ConfigDef.Type.LIST, "delete", ValidList.in("compact", "delete"));
    define("compression.gzip.level", ConfigDef.Type.INT, -1, between(-1, 9));
    define("compression.lz4.level", ConfigDef.Type.INT, 9, between(1, 17));
    define(
        "compression.type",
        ConfigDef.Type.STRING,
        "producer",
        in("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"));
    define("compression.zstd.level", ConfigDef.Type.INT, 3, between(-131_072, 22));
    define("delete.retention.ms", ConfigDef.Type.LONG, DAYS.toMillis(1), atLeast(0));
    define("errors.deadletterqueue.group.enable", ConfigDef.Type.BOOLEAN, false);
    define("file.delete.delay.ms", ConfigDef.Type.LONG, MINUTES.toMillis(1), atLeast(0));
    define("flush.messages", ConfigDef.Type.LONG, Long.MAX_VALUE, atLeast(1));
    define("flush.ms", ConfigDef.Type.LONG, Long.MAX_VALUE, atLeast(0));
    define(
        "follower.replication.throttled.replicas",
        ConfigDef.Type.LIST,
        "",
        KafkaTopicConfigs::validateThrottledReplicas);
    define("index.interval.bytes", ConfigDef.Type.INT, 4_096, atLeast(0));
    define(
        "leader.replication.throttled.replicas",
        ConfigDef.Type.LIST,
        "",
        KafkaTopicConfigs::validateThrottledReplicas);
    define("local.retention.bytes", ConfigDef.Type.LONG, -2L, atLeast(-2));
    define("local.retention.ms", ConfigDef.Type.LONG, -2L, atLeast(-2));
    define("max.compaction.lag.ms", ConfigDef.Type.LONG, Long.MAX_VALUE, atLeast(1));
    define(
        "max.decompressed.message.bytes",
        ConfigDef.Type.INT,
        2_147_483_639,
        between(1, 2_147_483_639));
    define("max.message.bytes", ConfigDef.Type.INT, 1_048_588, atLeast(0));
    define("message.timestamp.after.max.ms", ConfigDef.Type.LONG, HOURS.toMillis(1), atLeast(0));
    define("message.timestamp.before.max.ms", ConfigDef.Type.LONG, Long.MAX_VALUE, atLeast(0));
    define(
        "message.timestamp.type",
        ConfigDef.Type.STRING,
        "CreateTime",
        in("CreateTime", "LogAppendTime"));
    define("min.cleanable.dirty.ratio", ConfigDef.Type.DOUBLE, 0.5, between(0, 1));
    define("min.compaction.lag.ms", ConfigDef.Type.LONG, 0L, atLeast(0));
    define("min.insync.replicas", ConfigDef.Type.INT, 1, atLeast(1));
    define("preallocate", ConfigDef.Type.BOOLEAN, false);
    define("remote.copy.lag.bytes", ConfigDef.Type.LONG, -1L, atLeast(-1));
    define("remote.copy.lag.ms", ConfigDef.Type.LONG, 0L, atLeast(-1));
    define("remote.log.copy.disable", ConfigDef.Type.BOOLEAN, false);
    define("remote.log.delete.on.disable", ConfigDef.Type.BOOLEAN, false);
    define("remote.storage.enable", ConfigDef.Type.BOOLEAN, false);
    define("retention.bytes", ConfigDef.Type.LONG, -1L);
    define("retention.ms", ConfigDef.Type.LONG, -1L, atLeast(-1));
    define("segment.bytes", ConfigDef.Type.INT, 1_073_741_824, atLeast(1_048_576));
    define("segment.index.bytes", ConfigDef.Type.INT, 10_485_760, atLeast(4));
    define("segment.jitter.ms", ConfigDef.Type.LONG, 0L, atLeast(0));
    define("segment.ms", ConfigDef.Type.LONG, DAYS.toMillis(7), atLeast(1));
    define("unclean.leader.election.enable", ConfigDef.Type.BOOLEAN, false);
  }

  private KafkaTopicConfigs() {}

  /** Defines a setting that allows every value of its type. */
  private static void define(String name, ConfigDef.Type type, Object defaultValue) {
    DEFINITIONS.put(name, new Definition(type, defaultValue, null));
  }

  private static void define(
      String name, ConfigDef.Type type, Object defaultValue, Validator validator) {
    DEFINITIONS.put(name, new Definition(type, defaultValue, validator));
  }

  private static void validateThrottledReplicas(String name, Object replicas) {
    if (!((List<?>) replicas)
        .stream().allMatch(it -> THROTTLED_REPLICA.matcher((String) it).matches())) {
      throw new ConfigException(name, replicas, "allowed: *, or a list of partition:broker");
    }
  }

  /**
   * Checks that items can be appended to this setting or subtracted from it.
   *
   * @throws ConfigException if Kafka defines the setting with a type other than a list
   */
  static void requireList(String name) {
    if (DEFINITIONS.containsKey(name) && DEFINITIONS.get(name).type() != ConfigDef.Type.LIST) {
      throw new ConfigException("%s is not a list; set its whole value".formatted(name));
    }
  }

  /**
   * Validates a Kafka setting, and adds it to {@code configs}, which the request to the controller
   * translates. A null value adds nothing, so the default applies.
   *
   * @throws ConfigException if Kafka would reject the value
   */
  static void putValidated(String name, @Nullable String value, Map<String, String> configs) {
    if (value == null || name.equals(WITHOUT_EFFECT)) {
      return;
    }
    Definition definition = DEFINITIONS.get(name);
    // Kafka's types have no units, so the controller validates a value such as "10 GiB".
    boolean isTranslated = !TopicSettingAliases.storedNameOf(name).equals(name);
    if (definition == null || (isTranslated && TopicSettingAliases.hasUnit(value))) {
      configs.put(name, value);
      return;
    }
    Object parsed = ConfigDef.parseType(name, value, definition.type());
    if (parsed instanceof List<?> items) {
      parsed = List.copyOf(new LinkedHashSet<>(items));
    }
    if (definition.validator() != null) {
      definition.validator().ensureValid(name, parsed);
    }
    String text = ConfigDef.convertToString(parsed, definition.type());
    // A list that is too long to store can be replaced by a wildcard, because the node's throttle
    // ignores which replicas are listed.
    boolean isLongList =
        name.endsWith(".throttled.replicas") && text.length() > TopicConfig.MAX_VALUE_LENGTH;
    configs.put(name, isLongList ? "*" : text);
  }

  /**
   * Returns all settings of the topic, including defaults, under Kafka's names and in Kafka's
   * units.
   */
  static Map<String, String> kafkaValuesOf(TopicImage topic) {
    TopicConfig config = topic.config();
    Map<String, String> configured = topic.allConfigs();
    Map<String, String> values = new TreeMap<>();
    DEFINITIONS.forEach(
        (name, it) ->
            values.put(
                name,
                configured.getOrDefault(
                    TopicSettingAliases.storedNameOf(name), it.defaultValue().toString())));
    values.put("max.message.bytes", String.valueOf(config.maxMessageBytes()));
    values.put("message.timestamp.after.max.ms", formatLimit(config.timestamps().afterMaxMs()));
    values.put("message.timestamp.before.max.ms", formatLimit(config.timestamps().beforeMaxMs()));
    values.put("min.insync.replicas", String.valueOf(config.minInsyncReplicas()));
    values.put("retention.bytes", String.valueOf(config.retentionBytes()));
    values.put("retention.ms", String.valueOf(config.retentionMs()));
    return values;
  }

  /**
   * Formats a limit in milliseconds as Kafka does, where {@link Long#MAX_VALUE} means unlimited.
   */
  private static String formatLimit(long limitMs) {
    return String.valueOf(limitMs == TopicConfig.UNLIMITED ? Long.MAX_VALUE : limitMs);
  }

  /** Returns the entries of a DescribeConfigs response for all settings of the topic. */
  static List<DescribeConfigsResourceResult> describe(TopicImage topic) {
    List<DescribeConfigsResourceResult> entries = new ArrayList<>();
    kafkaValuesOf(topic).forEach((name, value) -> entries.add(describeSetting(topic, name, value)));
    List<String> ignored =
        topic.configs().keySet().stream()
            .filter(TopicConfig.WITHOUT_EFFECT::contains)
            .sorted()
            .toList();
    if (!ignored.isEmpty()) {
      // The entry is marked as a default, so that tools do not copy it or try to remove it.
      entries.add(
          configEntry(
                  WITHOUT_EFFECT,
                  String.join(",", ignored),
                  ConfigDef.Type.LIST,
                  ConfigSource.DEFAULT_CONFIG)
              .setReadOnly(true));
    }
    return entries;
  }

  private static DescribeConfigsResourceResult describeSetting(
      TopicImage topic, String name, String value) {
    Definition definition = DEFINITIONS.get(name);
    if (definition == null) {
      throw new IllegalStateException("the topic setting " + name + " has no definition");
    }
    boolean isOverridden = topic.configs().containsKey(TopicSettingAliases.storedNameOf(name));
    return configEntry(
            name,
            value,
            definition.type(),
            isOverridden ? ConfigSource.TOPIC_CONFIG : ConfigSource.DEFAULT_CONFIG)
        .setDocumentation(
            TopicConfig.WITHOUT_EFFECT.contains(name) ? "Has no effect in Tidemark." : null);
  }

  static DescribeConfigsResourceResult configEntry(
      String name, String value, ConfigDef.Type type, ConfigSource source) {
    return new DescribeConfigsResourceResult()
        .setName(name)
        .setValue(value)
        .setConfigType(ConfigType.valueOf(type.name()).id())
        .setConfigSource(source.id())
        .setDocumentation(null)
        .setSynonyms(
            List.of(
                new DescribeConfigsSynonym().setName(name).setValue(value).setSource(source.id())));
  }
}
