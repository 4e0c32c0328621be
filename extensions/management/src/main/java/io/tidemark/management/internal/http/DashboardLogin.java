package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.headers.Authorization;
import akka.http.javadsl.model.headers.BasicHttpCredentials;
import akka.http.javadsl.model.headers.HttpCredentials;
import io.tidemark.internal.settings.SettingsReader;
import java.security.MessageDigest;

/**
 * Checks that an HTTP request to the dashboard carries the password from {@code
 * tidemark.management.password}, either as a bearer token or through basic authentication, where
 * the user name is ignored.
 */
public final class DashboardLogin {
  public static final String PASSWORD_SETTING = "tidemark.management.password";

  /**
   * Login attempts are not rate-limited, so the password must be too long for a brute-force attack.
   */
  private static final int MIN_LENGTH = 16;

  private final byte[] password;

  /**
   * Reads the password from the configuration.
   *
   * @throws IllegalArgumentException when the password is too short
   */
  public DashboardLogin(SettingsReader settings) {
    String text = settings.getString(PASSWORD_SETTING);
    if (!text.isEmpty() && text.length() < MIN_LENGTH) {
      settings.fail(
          PASSWORD_SETTING,
          text.length() + " characters",
          "empty, or at least " + MIN_LENGTH + " characters, such as from 'openssl rand -hex 16'");
    }
    this.password = text.getBytes(UTF_8);
  }

  /** Returns whether a password is configured. */
  public boolean isEnabled() {
    return password.length > 0;
  }

  boolean hasCorrectPassword(HttpRequest request) {
    return request
        .getHeader(Authorization.class)
        .map(it -> passwordOf(it.credentials()).getBytes(UTF_8))
        // Prevents timing attacks: the duration depends only on the length of the caller's guess.
        .filter(it -> MessageDigest.isEqual(it, password))
        .isPresent();
  }

  private static String passwordOf(HttpCredentials credentials) {
    return credentials instanceof BasicHttpCredentials basic
        ? basic.password()
        : credentials.token();
  }
}
