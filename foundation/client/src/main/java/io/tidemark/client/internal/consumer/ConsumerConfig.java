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
public final class ConsumerConfig {
  public static final String CONFIG_PATH = "tidemark.consumer";

  private static final String PATH = CONFIG_PATH + ".";

  private final String groupId;
  private final String rack;
  private final IsolationLevel isolation;
  private final String offsetReset;
  private final String badRecords;
  private final String deadLetterTopic;
  private final int fetchMaxBytes;
  private final int prefetch;
  private final long bufferMemory;
  private final int heartbeatIntervalMs;
  private final int sessionTimeoutMs;
  private final int drainTimeoutMs;
  private final int commitTimeoutMs;

  /**
   * Reads and validates a consumer's settings.
   *
   * @param config the settings below {@link #CONFIG_PATH}
   * @throws IllegalArgumentException when a setting is wrong
   */
  public ConsumerConfig(Config config) {
    SettingsReader reader = new SettingsReader(config.atPath(CONFIG_PATH));
    this.groupId = reader.getString(PATH + "group-id");
    this.rack = reader.getString(PATH + "rack");
    this.isolation =
        IsolationLevel.valueOf(
            reader
                .getOneOf(PATH + "isolation-level", List.of("read_uncommitted", "read_committed"))
                .toUpperCase(Locale.ROOT));
    this.offsetReset =
        reader.getOneOf(PATH + "offset-reset", List.of("earliest", "latest", "fail"));
    this.badRecords = reader.getOneOf(PATH + "bad-records", List.of("stop", "skip", "dead-letter"));
    this.deadLetterTopic = reader.getString(PATH + "dead-letter-topic");
    if (badRecords.equals("dead-letter") && deadLetterTopic.isEmpty()) {
      throw new IllegalArgumentException(
          PATH + "dead-letter-topic is empty, but bad-records = dead-letter needs a topic");
    }
    this.fetchMaxBytes = (int) reader.getBytes(PATH + "fetch-max-bytes", 1 << 10, 1 << 30);
    this.prefetch = reader.getInt(PATH + "prefetch", 1, 1_000);
    this.bufferMemory = reader.getBytes(PATH + "buffer-memory", 1 << 20, 1L << 40);
    this.sessionTimeoutMs =
        (int)
            reader.getMillis(
                PATH + "session-timeout",
                Duration.ofMillis(GroupRequestRules.MIN_SESSION_TIMEOUT_MS),
                Duration.ofMillis(GroupRequestRules.MAX_SESSION_TIMEOUT_MS));
    this.heartbeatIntervalMs =
        (int)
            reader.getMillis(
                PATH + "heartbeat-interval",
                Duration.ofMillis(50),
                Duration.ofMillis(sessionTimeoutMs / 2));
    this.drainTimeoutMs =
        (int) reader.getMillis(PATH + "drain-timeout", Duration.ZERO, Duration.ofHours(1));
    this.commitTimeoutMs =
        (int) reader.getMillis(PATH + "commit-timeout", Duration.ofSeconds(1), Duration.ofHours(1));
  }

  public String groupId() {
    return groupId;
  }

  public String rack() {
    return rack;
  }

  public IsolationLevel isolation() {
    return isolation;
  }

  public String offsetReset() {
    return offsetReset;
  }

  public String badRecords() {
    return badRecords;
  }

  public String deadLetterTopic() {
    return deadLetterTopic;
  }

  public int fetchMaxBytes() {
    return fetchMaxBytes;
  }

  public int prefetch() {
    return prefetch;
  }

  public long bufferMemory() {
    return bufferMemory;
  }

  public int heartbeatIntervalMs() {
    return heartbeatIntervalMs;
  }

  public int sessionTimeoutMs() {
    return sessionTimeoutMs;
  }

  public int drainTimeoutMs() {
    return drainTimeoutMs;
  }

  public int commitTimeoutMs() {
    return commitTimeoutMs;
  }
}
