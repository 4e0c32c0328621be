package io.tidemark.management.internal.http;

import io.tidemark.internal.settings.SettingsReader;
import java.util.List;

/**
 * Reads the settings that restrict access to the management port. Every node validates them when it
 * starts, even if its application has left out the optional dependency on Akka Management, so this
 * class must not use Akka HTTP.
 */
final class AccessSettings {
  static final String PASSWORD = "tidemark.management.password";
  static final String ALLOWED_HOSTS = "tidemark.management.allowed-hosts";

  /**
   * Login attempts are not rate-limited, so the password must be too long for a brute-force attack.
   */
  private static final int MIN_PASSWORD_LENGTH = 16;

  private AccessSettings() {}

  /**
   * Returns the dashboard's password, which is empty if there is none.
   *
   * @throws IllegalArgumentException when the password is too short
   */
  static String password(SettingsReader settings) {
    String password = settings.getString(PASSWORD);
    if (!password.isEmpty() && password.length() < MIN_PASSWORD_LENGTH) {
      settings.fail(
          PASSWORD,
          password.length() + " characters",
          "empty, or at least "
              + MIN_PASSWORD_LENGTH
              + " characters, such as from 'openssl rand -hex 16'");
    }
    return password;
  }

  /** Returns the host names that requests may use in addition to the node's own. */
  static List<String> allowedHosts(SettingsReader settings) {
    return settings.getStringList(ALLOWED_HOSTS, "a list of host names");
  }
}
