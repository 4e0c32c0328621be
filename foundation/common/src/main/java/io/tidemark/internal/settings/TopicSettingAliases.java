package io.tidemark.internal.settings;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValueFactory;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Translates the other spellings of topic settings into the form in which they are stored: Kafka's
 * names and units, such as {@code retention.ms = 60000}, and sizes such as {@code 10 GiB}.
 *
 * <p>Invariant: only the stored form reaches the metadata, so every version can read it. This class
 * validates nothing. It leaves what it cannot translate unchanged, for the controller to reject.
 */
public final class TopicSettingAliases {
  private static final String UNLIMITED = "unlimited";

  private static final Map<String, String> STORED_NAMES =
      Map.of(
          "cleanup.policy", "cleanup-policy",
          "max.message.bytes", "max-message-bytes",
          "message.timestamp.after.max.ms", "message-timestamp-after-max",
          "message.timestamp.before.max.ms", "message-timestamp-before-max",
          "message.timestamp.type", "message-timestamp-type",
          "min.insync.replicas", "min-insync-replicas",
          "retention.bytes", "retention-bytes",
          "retention.ms", "retention-time",
          "unclean.leader.election.enable", "unclean-leader-election");

  private static final Pattern DIGITS = Pattern.compile("\\d{1,19}");
  private static final Pattern NEGATIVE = Pattern.compile("-[1-9]\\d{0,18}");

  /** Allows no exponent, because HOCON's parser would compute all digits of 1e999999999. */
  private static final Pattern NUMBER_WITH_UNIT =
      Pattern.compile("\\d{1,19}(\\.\\d{1,9})? ?[A-Za-z]{1,9}");

  private TopicSettingAliases() {}

  /** Returns the stored name for Kafka's name of a setting. Any other name stays as it is. */
  public static String storedNameOf(String name) {
    return STORED_NAMES.getOrDefault(name, name);
  }

  /** Returns Kafka's name for a stored setting, if that is another name. */
  public static Optional<String> kafkaNameOf(String storedName) {
    return STORED_NAMES.keySet().stream()
        .filter(it -> storedNameOf(it).equals(storedName))
        .findAny();
  }

  /** Returns whether a value is a number with a unit, such as {@code 10 GiB} or {@code 7 d}. */
  public static boolean hasUnit(String value) {
    return NUMBER_WITH_UNIT.matcher(value).matches();
  }

  /**
   * Returns the settings in their stored form. If a setting is given under both of its names, both
   * entries remain.
   */
  public static Map<String, String> toStored(Map<String, String> settings) {
    Map<String, String> stored = new TreeMap<>();
    settings.forEach(
        (name, value) -> {
          String storedName = storedNameOf(name);
          stored.put(
              settings.containsKey(storedName) ? name : storedName,
              value == null ? null : storedValueOf(name, value));
        });
    return Collections.unmodifiableMap(stored);
  }

  private static String storedValueOf(String name, String value) {
    return switch (name) {
      case "retention.ms" -> value.equals("-1") ? UNLIMITED : withMilliseconds(value);
      case "message.timestamp.after.max.ms", "message.timestamp.before.max.ms" ->
          value.equals(Long.toString(Long.MAX_VALUE)) ? UNLIMITED : withMilliseconds(value);
      case "retention.bytes" -> NEGATIVE.matcher(value).matches() ? UNLIMITED : inBytes(value);
      case "retention-bytes", "max-message-bytes", "max.message.bytes" -> inBytes(value);
      case "cleanup.policy" -> value.replace(" ", "");
      case "unclean.leader.election.enable" -> value.toLowerCase(Locale.ROOT);
      default -> value;
    };
  }

  private static String withMilliseconds(String value) {
    return DIGITS.matcher(value).matches() ? value + " ms" : value;
  }

  private static String inBytes(String value) {
    if (!hasUnit(value)) {
      return value;
    }
    try {
      return ConfigValueFactory.fromAnyRef(value).atKey("size").getBytes("size").toString();
    } catch (ConfigException notASize) {
      return value;
    }
  }
}
