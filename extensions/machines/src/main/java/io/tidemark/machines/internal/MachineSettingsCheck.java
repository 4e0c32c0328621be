package io.tidemark.machines.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.machines.internal.core.model.ReleaseCompatibility;
import java.util.List;

/**
 * Validates the settings of state machines, which are otherwise read only when the application
 * first uses state machines.
 */
public final class MachineSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classes) {
    new ConfiguredTimerCrashGuard(config);
    typesWithoutReleaseCheck(config);
  }

  /** Reads the names of the types for which an operator has turned the release check off. */
  public static List<String> typesWithoutReleaseCheck(Config config) {
    return new SettingsReader(config)
        .getStringList(ReleaseCompatibility.SKIP_SETTING, "a list of names of state machine types");
  }
}
