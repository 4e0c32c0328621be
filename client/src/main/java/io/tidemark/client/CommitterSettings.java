package io.tidemark.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.internal.consumer.CommitterConfig;
import java.time.Duration;
import java.util.Objects;

/**
 * Settings for committing offsets in batches. They come from {@code tidemark.committer} in the
 * actor system's configuration, and the {@code with} methods override them. After a failure,
 * records whose offsets are not committed are processed again. Each method throws an {@link
 * IllegalArgumentException} with the setting, its value and the allowed values.
 */
public final class CommitterSettings {
  /** Path of the settings in an actor system's configuration. */
  public static final String CONFIG_PATH = CommitterConfig.CONFIG_PATH;

  private final Config config;
  private final CommitterConfig checked;
  private final boolean allowsGaps;

  private CommitterSettings(Config config, boolean allowsGaps) {
    this.allowsGaps = allowsGaps;
    this.config = config;
    this.checked = new CommitterConfig(config);
  }

  /** Reads {@code tidemark.committer} from the configuration of the client's actor system. */
  public static CommitterSettings create(TidemarkClient client) {
    return create(Objects.requireNonNull(client, "client").config().getConfig(CONFIG_PATH));
  }

  /**
   * @param config must contain all settings of {@code tidemark.committer}
   */
  public static CommitterSettings create(Config config) {
    return new CommitterSettings(Objects.requireNonNull(config, "config"), false);
  }

  /**
   * Commits when this many offsets are waiting; 1 to 1000000. A batch can have up to a hundred
   * times as many while the previous commit is in progress.
   */
  public CommitterSettings withMaxBatch(int offsets) {
    return new CommitterSettings(
        config.withValue("max-batch", ConfigValueFactory.fromAnyRef(offsets)), allowsGaps);
  }

  /** Commits after this time even if the batch is not full; 1 ms to 1 h. */
  public CommitterSettings withMaxInterval(Duration interval) {
    long millis = Objects.requireNonNull(interval, "max-interval").toMillis();
    return new CommitterSettings(
        config.withValue("max-interval", ConfigValueFactory.fromAnyRef(millis + " ms")),
        allowsGaps);
  }

  /**
   * For a stream that keeps the order but drops messages, as {@code filter} and a resuming
   * supervision do. A missing offset then counts as done.
   */
  public CommitterSettings withGapsAllowed() {
    return new CommitterSettings(config, true);
  }

  boolean allowsGaps() {
    return allowsGaps;
  }

  int maxBatch() {
    return checked.maxBatch();
  }

  Duration maxInterval() {
    return checked.maxInterval();
  }
}
