package io.tidemark.machines.internal;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import java.util.List;
import org.slf4j.Logger;

/**
 * Pauses the state machine timers that are listed in {@code tidemark.paused-timers}, and helps an
 * operator to find the timer that belongs there. A handler can crash the JVM without throwing
 * anything, for example in native code, so each timer's name is logged at the level DEBUG before
 * the timer runs. This class is thread-safe.
 */
public final class ConfiguredTimerCrashGuard implements TimerCrashGuard {
  private static final Logger LOG = EscapingLogger.of(ConfiguredTimerCrashGuard.class);
  private static final String ALLOWED_VALUES =
      "a list of TYPE/MACHINE/KEY; a * at the end matches any suffix";

  private final List<String> pausedPatterns;

  /**
   * Reads the patterns of the paused timers from the configuration.
   *
   * @throws IllegalArgumentException if the setting is invalid
   */
  public ConfiguredTimerCrashGuard(Config config) {
    SettingsReader settings = new SettingsReader(config);
    pausedPatterns = settings.getStringList(SETTING, ALLOWED_VALUES);
    if (!pausedPatterns.stream().allMatch(it -> it.matches("(?s).*\\*|.+/.+/.+"))) {
      settings.fail(SETTING, pausedPatterns, ALLOWED_VALUES);
    }
  }

  @Override
  public boolean isPaused(String name) {
    for (String pattern : pausedPatterns) {
      boolean matches =
          pattern.endsWith("*")
              ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
              : name.equals(pattern);
      if (matches) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void run(String name, Runnable command) {
    LOG.debug("Running the timer {}", name);
    command.run();
  }
}
