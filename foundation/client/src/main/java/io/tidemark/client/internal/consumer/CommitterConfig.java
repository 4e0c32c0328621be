package io.tidemark.client.internal.consumer;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/**
 * The validated settings under {@code tidemark.committer}, which control how a consumer's offset
 * commits are batched. Unlike the public {@code CommitterSettings}, they can be read and checked
 * before a client exists.
 */
public final class CommitterConfig {
  public static final String CONFIG_PATH = "tidemark.committer";

  private static final String PATH = CONFIG_PATH + ".";

  private final int maxBatch;
  private final Duration maxInterval;

  /**
   * Reads and validates a committer's settings.
   *
   * @param config the settings below {@link #CONFIG_PATH}
   * @throws IllegalArgumentException when a setting is wrong
   */
  public CommitterConfig(Config config) {
    SettingsReader reader = new SettingsReader(config.atPath(CONFIG_PATH));
    this.maxBatch = reader.getInt(PATH + "max-batch", 1, 1_000_000);
    this.maxInterval =
        Duration.ofMillis(
            reader.getMillis(PATH + "max-interval", Duration.ofMillis(1), Duration.ofHours(1)));
  }

  public int maxBatch() {
    return maxBatch;
  }

  public Duration maxInterval() {
    return maxInterval;
  }
}
