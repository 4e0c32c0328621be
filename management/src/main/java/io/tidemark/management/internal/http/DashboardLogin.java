package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.headers.Authorization;
import akka.http.javadsl.model.headers.BasicHttpCredentials;
import akka.http.javadsl.model.headers.HttpCredentials;
import io.tidemark.internal.settings.SettingsReader;
import java.security.MessageDigest;

/** The dashboard's password. It comes as a bearer token, or by basic authentication. */
public final class DashboardLogin {
  public static final String PASSWORD = "tidemark.management.password";

  /** Guesses are not slowed down, so there must be too many to try. */
  private static final int MIN_LENGTH = 16;

  private final byte[] password;

  /**
   * @throws IllegalArgumentException when the password is too short
   */
  public DashboardLogin(SettingsReader read) {
    String text = read.text(PASSWORD);
    if (!text.isEmpty() && text.length() < MIN_LENGTH) {
      read.fail(
          PASSWORD,
          text.length() + " characters",
          "empty, or at least " + MIN_LENGTH + " characters, such as from 'openssl rand -hex 16'");
    }
    this.password = text.getBytes(UTF_8);
  }

  public boolean isOn() {
    return password.length > 0;
  }

  boolean admits(HttpRequest request) {
    return request
        .getHeader(Authorization.class)
        .map(it -> secretOf(it.credentials()).getBytes(UTF_8))
        // The time depends only on the length of the first argument.
        .filter(it -> MessageDigest.isEqual(it, password))
        .isPresent();
  }

  private static String secretOf(HttpCredentials credentials) {
    return credentials instanceof BasicHttpCredentials basic
        ? basic.password()
        : credentials.token();
  }
}
