package io.tidemark.internal.security;

import com.typesafe.config.Config;
import io.tidemark.common.Acl;
import io.tidemark.internal.settings.SettingsReader;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How nodes and clients prove who they are: the settings below {@code tidemark.security}.
 *
 * @param tls whether Akka's remoting uses TLS, in which case Tidemark's own connections do too
 * @param secret the shared secret with which nodes authenticate each other; empty for none
 * @param users the secret of each user that this node accepts as a client, by user name
 * @param login the user name and secret that this actor system presents when it connects as a
 *     client
 * @param superUsers principals that need no ACL
 */
public record SecuritySettings(
    boolean tls,
    String secret,
    Map<String, String> users,
    Login login,
    boolean authorization,
    Set<String> superUsers) {
  private static final String PATH = "tidemark.security.";
  private static final String ARTERY = "akka.remote.artery.";

  /**
   * Shorter secrets are rejected, because an eavesdropper on a handshake can guess the secret
   * offline.
   */
  private static final int MIN_SECRET_LENGTH = 16;

  private static final Pattern LOGIN =
      Pattern.compile("([\\w-]{1,100}):(.{" + MIN_SECRET_LENGTH + ",})");

  /** A user and its secret; both are empty for none. */
  public record Login(String user, String secret) {
    @Override
    public String toString() {
      return user;
    }
  }

  /**
   * Reads and validates the security settings.
   *
   * @throws IllegalArgumentException if a setting is invalid. The message never contains a secret
   */
  public static SecuritySettings from(Config config) {
    SettingsReader reader = new SettingsReader(config);
    boolean tls = reader.getString(ARTERY + "transport").equals("tls-tcp");
    String secret = reader.getString(PATH + "secret");
    if (!secret.isEmpty() && secret.length() < MIN_SECRET_LENGTH) {
      reader.fail(PATH + "secret", "too short", "at least " + MIN_SECRET_LENGTH + " characters");
    }
    Map<String, String> users = new HashMap<>();
    for (String user : reader.getCredentials(PATH + "users")) {
      Login parsed = parseLogin(reader, "users", user);
      users.put(parsed.user(), parsed.secret());
    }
    if (secret.isEmpty() && !users.isEmpty()) {
      reader.fail(
          PATH + "secret",
          "empty",
          "a secret when there are users, because a stranger could otherwise connect as a node");
    }
    String login = reader.getString(PATH + "login");
    if (tls && !(secret.isEmpty() && login.isEmpty())) {
      reader.fail(
          PATH + (secret.isEmpty() ? "login" : "secret"),
          "set",
          "empty with TLS, where certificates identify nodes and clients");
    }
    Set<String> superUsers =
        Set.copyOf(reader.getStringList(PATH + "super-users", "a list of \"User:name\""));
    superUsers.forEach(it -> requirePrincipal(reader, PATH + "super-users", it));
    return new SecuritySettings(
        tls,
        secret,
        Map.copyOf(users),
        login.isEmpty() ? new Login("", "") : parseLogin(reader, "login", login),
        reader.isOn(PATH + "authorization"),
        superUsers);
  }

  /** Returns the value of a setting after checking that it starts with {@code User:}. */
  static String requirePrincipal(SettingsReader reader, String path, String value) {
    return value.startsWith(Acl.USER) ? value : reader.fail(path, value, "'User:' and a name");
  }

  /** Parses a setting of the form {@code name:secret}. */
  private static Login parseLogin(SettingsReader reader, String setting, String text) {
    Matcher parts = LOGIN.matcher(text);
    if (parts.matches()) {
      return new Login(parts.group(1), parts.group(2));
    }
    return reader.fail(
        PATH + setting,
        "malformed",
        "\"name:secret\", with letters, digits, '-' and '_' in the name, and at least %s characters in the secret"
            .formatted(MIN_SECRET_LENGTH));
  }

  /**
   * Checks that a node without TLS listens only on a loopback address.
   *
   * @return warnings about the weaknesses that remain in a configuration with TLS
   * @throws IllegalArgumentException if other hosts could reach the node without TLS, and {@code
   *     tidemark.security.insecure} does not allow that
   */
  public List<String> checkExposure(Config config) {
    SettingsReader reader = new SettingsReader(config);
    boolean isBound = !reader.getString(ARTERY + "bind.hostname").isEmpty();
    String path = ARTERY + (isBound ? "bind.hostname" : "canonical.hostname");
    String host = reader.getString(path);
    boolean insecure = reader.isOn(PATH + "insecure");
    if (tls) {
      List<String> warnings = new ArrayList<>();
      if (authorization
          && reader
              .getString(ARTERY + "ssl.ssl-engine-provider")
              .endsWith(".ConfigSSLEngineProvider")) {
        warnings.add(
            "With ConfigSSLEngineProvider, Artery accepts a client's certificate as that of a node, for which no ACL applies. Close the nodes' ports to clients, or include tidemark-tls.conf");
      }
      if (!isLoopback(host)) {
        warnings.add(
            "Artery does not limit its connections, so strangers can exhaust this node's memory. Add include classpath(\"tidemark-tls.conf\") to its settings (docs/security.md)");
      }
      return warnings;
    } else if (insecure || isLoopback(host)) {
      return List.of();
    } else if (!secret.isEmpty()) {
      return reader.fail(
          path,
          host,
          "a loopback address, because Artery's port does not check tidemark.security.secret. Use TLS; or let only nodes reach that port, and set tidemark.security.insecure = on (--insecure on the command line)");
    }
    return reader.fail(
        path,
        host,
        "a loopback address, because everybody who reaches this node could read and write all data. For another address, use TLS (docs/security.md), or set tidemark.security.insecure = on (--insecure on the command line)");
  }

  /**
   * Returns whether the host is a loopback address. Placeholders such as Akka's default, {@code
   * <getHostAddress>}, do not count, because their value depends on the host.
   */
  private static boolean isLoopback(String host) {
    try {
      return !host.startsWith("<") && InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /** Describes the settings without revealing the secrets. */
  @Override
  public String toString() {
    return "TLS %s, authorization %s, users %s".formatted(tls, authorization, users.keySet());
  }
}
