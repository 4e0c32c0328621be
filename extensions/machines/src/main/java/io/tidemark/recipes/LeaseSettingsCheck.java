package io.tidemark.recipes;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;

/**
 * Validates {@code tidemark.lease}, which Akka reads only when a singleton or shard first needs its
 * lease.
 */
final class LeaseSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classLoader) {
    SettingsReader settings = new SettingsReader(config);
    settings.checkClass("tidemark.lease.lease-class", classLoader);
    long timeoutMs =
        settings.getMillis(
            "tidemark.lease.heartbeat-timeout", Locks.MIN_TIME_TO_LIVE, Locks.MAX_TIME_TO_LIVE);
    Duration belowHalfTheTimeout = Duration.ofMillis((timeoutMs - 1) / 2);
    settings.getMillis(
        "tidemark.lease.heartbeat-interval", Duration.ofMillis(1), belowHalfTheTimeout);
    settings.getMillis(
        "tidemark.lease.lease-operation-timeout", Duration.ofMillis(1), Duration.ofDays(1));
  }
}
