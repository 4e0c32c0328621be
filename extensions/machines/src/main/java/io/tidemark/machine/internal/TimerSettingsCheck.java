package io.tidemark.machine.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;

/**
 * Validates {@code tidemark.paused-timers}, which is otherwise read only when the application first
 * uses state machines.
 */
final class TimerSettingsCheck implements SettingsCheck {
  @Override
  public void validate(Config config, ClassLoader classes) {
    SettingsReader read = new SettingsReader(config);
    String path = "tidemark.paused-timers";
    String allowed = "a list of TYPE/MACHINE/KEY; a * at the end matches any suffix";
    List<String> patterns = read.list(path, allowed);
    if (!patterns.stream().allMatch(it -> it.matches("(?s).*\\*|.+/.+/.+"))) {
      read.fail(path, patterns, allowed);
    }
  }
}
