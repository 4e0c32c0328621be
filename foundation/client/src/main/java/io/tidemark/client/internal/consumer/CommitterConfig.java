package io.tidemark.client.internal.consumer;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/**
 * The validated settings under {@code tidemark.committer}, which control how a consumer's offset
 * commits are batched. Unlike the public {@code CommitterSettings}, they can be read and checked
 * before a client exists.
 */
public record CommitterConfig(int maxBatch, Duration maxInterval) {
  public static final String CONFIG_PATH = "tidemark.committer";

  private static final String PATH = CONFIG_PATH + ".";

  /**
   * Reads and validates a committer's settings.
   *
   * @param config the settings below {@link #CONFIG_PATH}
   * @throws IllegalArgumentException when a setting is wrong
   */
  public static CommitterConfig from(Config config) {
    SettingsReader reader = new SettingsReader(config.atPath(CONFIG_PATH));
    return new CommitterConfig(
        reader.getInt(PATH + "max-batch", 1, 1_000_000),
        Duration.ofMillis(
            reader.getMillis(PATH + "max-interval", Duration.ofMillis(1), Duration.ofHours(1))));
  }
}
