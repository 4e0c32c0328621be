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
  public static final String PASSWORD_SETTING = AccessSettings.PASSWORD;

  private final byte[] password;

  /**
   * Reads the password from the configuration.
   *
   * @throws IllegalArgumentException when the password is too short
   */
  public DashboardLogin(SettingsReader settings) {
    this.password = AccessSettings.password(settings).getBytes(UTF_8);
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
