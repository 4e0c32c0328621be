package io.tidemark.internal.settings;

import com.typesafe.config.Config;

/**
 * Validates a module's settings when a node starts. Many settings are read only when a feature is
 * first used, so a node with a wrong value would otherwise become ready and fail much later.
 *
 * <p>A module lists its implementations under {@code tidemark.settings-checks} in its {@code
 * reference.conf}. Each needs a constructor without parameters.
 */
public interface SettingsCheck {
  /**
   * Validates the settings without starting anything.
   *
   * @param config an actor system's whole configuration
   * @param classLoader the class loader for the application's classes that settings name
   * @throws IllegalArgumentException with a setting's path, its value and the allowed values
   */
  void validate(Config config, ClassLoader classLoader);
}
