package io.tidemark.machines.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;

/**
 * Validates {@code tidemark.paused-timers}, which is otherwise read only when the application first
 * uses state machines.
 */
final class TimerSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classes) {
    new ConfiguredTimerCrashGuard(config);
  }
}
