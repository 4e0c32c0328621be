package io.tidemark.client.internal.consumer;

import com.typesafe.config.Config;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The validated settings under {@code tidemark.consumer}. Unlike the public {@code
 * ConsumerSettings}, they can be read and checked before a client exists.
 */
public record ConsumerConfig(
    String groupId,
    String rack,
    IsolationLevel isolation,
    String offsetReset,
    String badRecords,
    String deadLetterTopic,
    int fetchMaxBytes,
    int prefetch,
    int heartbeatIntervalMs,
    int sessionTimeoutMs,
    int drainTimeoutMs,
    int commitTimeoutMs) {
  public static final String CONFIG_PATH = "tidemark.consumer";

  private static final String PATH = CONFIG_PATH + ".";

  /**
   * Reads and validates a consumer's settings.
   *
   * @param config the settings below {@link #CONFIG_PATH}
   * @throws IllegalArgumentException when a setting is wrong
   */
  public static ConsumerConfig from(Config config) {
    SettingsReader reader = new SettingsReader(config.atPath(CONFIG_PATH));
    String groupId = reader.getString(PATH + "group-id");
    String rack = reader.getString(PATH + "rack");
    IsolationLevel isolation =
        IsolationLevel.valueOf(
            reader
                .getOneOf(PATH + "isolation-level", List.of("read_uncommitted", "read_committed"))
                .toUpperCase(Locale.ROOT));
    String offsetReset =
        reader.getOneOf(
            PATH + "offset-reset", List.of("earliest-then-fail", "earliest", "latest", "fail"));
    String badRecords =
        reader.getOneOf(PATH + "bad-records", List.of("stop", "skip", "dead-letter"));
    String deadLetterTopic = reader.getString(PATH + "dead-letter-topic");
    if (badRecords.equals("dead-letter") && deadLetterTopic.isEmpty()) {
      throw new IllegalArgumentException(
          PATH + "dead-letter-topic is empty, but bad-records = dead-letter needs a topic");
    }
    int fetchMaxBytes = (int) reader.getBytes(PATH + "fetch-max-bytes", 1 << 10, 1 << 30);
    int prefetch = reader.getInt(PATH + "prefetch", 1, 1_000);
    int sessionTimeoutMs =
        (int)
            reader.getMillis(
                PATH + "session-timeout",
                Duration.ofMillis(GroupRequestRules.MIN_SESSION_TIMEOUT_MS),
                Duration.ofMillis(GroupRequestRules.MAX_SESSION_TIMEOUT_MS));
    int heartbeatIntervalMs =
        (int)
            reader.getMillis(
                PATH + "heartbeat-interval",
                Duration.ofMillis(50),
                Duration.ofMillis(sessionTimeoutMs / 2));
    int drainTimeoutMs =
        (int) reader.getMillis(PATH + "drain-timeout", Duration.ZERO, Duration.ofHours(1));
    int commitTimeoutMs =
        (int) reader.getMillis(PATH + "commit-timeout", Duration.ofSeconds(1), Duration.ofHours(1));
    return new ConsumerConfig(
        groupId,
        rack,
        isolation,
        offsetReset,
        badRecords,
        deadLetterTopic,
        fetchMaxBytes,
        prefetch,
        heartbeatIntervalMs,
        sessionTimeoutMs,
        drainTimeoutMs,
        commitTimeoutMs);
  }
}
