package io.tidemark.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.internal.consumer.CommitterConfig;
import java.time.Duration;
import java.util.Objects;

/**
 * Immutable settings for a {@link Committer}. Larger batches need fewer requests, but more records
 * are processed again after a failure.
 *
 * <p>The defaults come from {@code tidemark.committer}, and each {@code with} method returns a
 * modified copy. An invalid value causes an {@link IllegalArgumentException} that names the setting
 * and its range.
 */
public final class CommitterSettings {
  /** Path of the settings in an actor system's configuration. */
  public static final String CONFIG_PATH = CommitterConfig.CONFIG_PATH;

  private final Config config;
  private final CommitterConfig validated;
  private final boolean allowsGaps;

  private CommitterSettings(Config config, boolean allowsGaps) {
    this.allowsGaps = allowsGaps;
    this.config = config;
    this.validated = CommitterConfig.from(config);
  }

  /**
   * Creates settings from {@code tidemark.committer} in the configuration of the client's actor
   * system.
   */
  public static CommitterSettings create(TidemarkClient client) {
    return create(Objects.requireNonNull(client, "client").config().getConfig(CONFIG_PATH));
  }

  /**
   * Creates settings from a configuration section of your own.
   *
   * @param config a section with all the keys of {@code tidemark.committer}
   */
  public static CommitterSettings create(Config config) {
    return new CommitterSettings(Objects.requireNonNull(config, "config"), false);
  }

  /**
   * Sets how many waiting offsets trigger a commit, from 1 to 1,000,000. While the previous commit
   * is in progress, a batch can grow to a hundred times this size.
   */
  public CommitterSettings withMaxBatch(int offsets) {
    return new CommitterSettings(
        config.withValue("max-batch", ConfigValueFactory.fromAnyRef(offsets)), allowsGaps);
  }

  /** Sets the time after which a batch is committed even if it is not full, from 1 ms to 1 hour. */
  public CommitterSettings withMaxInterval(Duration interval) {
    long millis = Objects.requireNonNull(interval, "max-interval").toMillis();
    return new CommitterSettings(
        config.withValue("max-interval", ConfigValueFactory.fromAnyRef(millis + " ms")),
        allowsGaps);
  }

  /**
   * Treats missing offsets as processed. Use this for a stream that preserves order but drops
   * messages, for example with {@code filter} or a resuming supervision strategy.
   *
   * <p>A dropped message is committed only together with a later one. If retention deletes it
   * before that, the group's next start fails at a lost position. Where few messages pass the
   * filter, pass the offsets of the others to the committer too, instead of using this method.
   */
  public CommitterSettings withGapsAllowed() {
    return new CommitterSettings(config, true);
  }

  boolean allowsGaps() {
    return allowsGaps;
  }

  /** Returns the values of these settings, which have been checked. */
  CommitterConfig validated() {
    return validated;
  }
}
