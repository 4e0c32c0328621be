package io.tidemark.internal.kafka.common;

import com.typesafe.config.Config;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.text.DecimalFormatSymbols;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The validated settings of a node's listener for Kafka clients, read from {@code tidemark.kafka}.
 * Unless {@code allow-insecure} is on, validation rejects a listener that other hosts could use
 * without authentication, or that lacks authentication although the node's other ports require it.
 * If the other ports use TLS, so must a listener that other hosts can reach.
 *
 * @param port the port to listen on, or 0 to disable the listener
 * @param host the address to listen on
 * @param advertisedHost the host name that clients are told to use for this node
 * @param newTopics the defaults for topics that clients create
 * @param maxConnections the limits on open connections, in total and per client address
 * @param security the TLS and SASL settings
 * @param directory the node's storage directory, which is reported to Kafka's admin tools as the
 *     log directory
 * @param node the node's whole configuration, from which the broker settings shown by Kafka's admin
 *     tools are derived
 */
public record KafkaSettings(
    int port,
    String host,
    String advertisedHost,
    NewTopicDefaults newTopics,
    ConnectionLimits.Maximum maxConnections,
    KafkaSecurity security,
    String directory,
    Config node) {
  private static final String PATH = "tidemark.kafka.";
  private static final String DIRECTORY = "tidemark.storage.directory";
  private static final Pattern USER = Pattern.compile("([\\w-]+):(.+)");

  /**
   * Reads and validates the settings under {@code tidemark.kafka}.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static KafkaSettings from(Config config) {
    SettingsReader read = new SettingsReader(config);
    String host = read.text(PATH + "host");
    String advertised = read.text(PATH + "advertised-host");
    KafkaSettings settings =
        new KafkaSettings(
            read.number(PATH + "port", 0, 65_535),
            host,
            advertised.isEmpty() ? host : advertised,
            new NewTopicDefaults(
                isOn(read, "auto-create-topics"),
                read.number(PATH + "num-partitions", 1, NewPartitions.MAX_PARTITIONS),
                read.number(PATH + "default-replication-factor", 1, 32_767),
                read.all("tidemark.topic-defaults")),
            ConnectionLimits.Maximum.from(config, "tidemark.kafka"),
            security(read, read.credentials(PATH + "users")),
            config.hasPath(DIRECTORY)
                ? Path.of(config.getString(DIRECTORY)).toAbsolutePath().toString()
                : "",
            config);
    if (!settings.security.truststore().isEmpty() && settings.security.keystore().isEmpty()) {
      read.fail(PATH + "tls.keystore", "empty", "the node's own key, when there is a truststore");
    }
    boolean allowInsecure = isOn(read, "allow-insecure");
    if (settings.port > 0) {
      settings.check(read, allowInsecure);
      if (!allowInsecure) {
        settings.checkAgainst(SecuritySettings.from(config), read);
      }
    }
    return settings;
  }

  private static KafkaSecurity security(SettingsReader read, List<String> users) {
    Map<String, String> passwords = new TreeMap<>();
    for (String user : users) {
      Matcher parts = USER.matcher(user);
      if (!parts.matches()) {
        // The message omits the value, because it may contain a password.
        read.fail(
            PATH + "users",
            "a list of which one element is wrong",
            "\"name:password\" each; names have letters, digits, '-' and '_'");
      }
      passwords.put(parts.group(1), parts.group(2));
    }
    if (!passwords.isEmpty()) {
      requireAsciiDigits();
    }
    return new KafkaSecurity(
        read.text(PATH + "tls.keystore"),
        read.text(PATH + "tls.keystore-password"),
        read.text(PATH + "tls.truststore"),
        read.text(PATH + "tls.truststore-password"),
        passwords,
        OAuthSettings.from(read));
  }

  /** Rejects a JVM whose locale does not use the digits 0 to 9. Kafka's SCRAM code writes its iteration count with the locale's digits, so every client would reject the node's message, and no login would succeed. */
  private static void requireAsciiDigits() {
    Locale locale = Locale.getDefault(Locale.Category.FORMAT);
    if (DecimalFormatSymbols.getInstance(locale).getZeroDigit() != '0') {
      throw new IllegalArgumentException(
          ("%susers is set, but Kafka's SCRAM login does not work in this JVM's locale (%s), which"
                  + " has other digits than 0 to 9. Start Java with -Duser.extensions=u-nu-latn.")
              .formatted(PATH, locale));
    }
  }

  private static boolean isOn(SettingsReader read, String name) {
    return List.of("on", "true")
        .contains(read.oneOf(PATH + name, List.of("on", "off", "true", "false")));
  }

  /** Rejects a wildcard as the advertised host, and a bind address that cannot be resolved or that would let other hosts connect without authentication. */
  private void check(SettingsReader read, boolean allowInsecure) {
    // An unresolvable advertised host is accepted, because only clients need to resolve it.
    InetAddress advertised = new InetSocketAddress(advertisedHost, port).getAddress();
    if (advertised != null && advertised.isAnyLocalAddress()) {
      read.fail(
          PATH + "advertised-host",
          advertisedHost,
          "the name or address by which clients reach this node; nobody can connect to a wildcard");
    }
    InetAddress address = bindAddress().getAddress();
    if (address == null) {
      read.fail(PATH + "host", host, "a name that this host can resolve, or an address");
    } else if (!allowInsecure && !security.authenticates() && !address.isLoopbackAddress()) {
      read.fail(
          PATH + "host",
          host,
          "a loopback address, since everyone who reaches the port can read and write everything;"
              + " for others, set tidemark.kafka.users, or allow-insecure = on");
    }
  }

  /**
   * Rejects a listener through which clients could bypass the authentication or TLS of the node's
   * other ports.
   */
  private void checkAgainst(SecuritySettings node, SettingsReader read) {
    if ((node.tls() || !node.secret().isEmpty()) && !security.authenticates()) {
      read.fail(
          PATH + "users",
          "empty",
          "users or a truststore, because the node's other ports authenticate; or set allow-insecure = on");
    }
    if (node.tls()
        && security.keystore().isEmpty()
        && !bindAddress().getAddress().isLoopbackAddress()) {
      read.fail(
          PATH + "tls.keystore",
          "empty",
          "a key, because the node's other ports use TLS; or set allow-insecure = on");
    }
  }

  public InetSocketAddress bindAddress() {
    return new InetSocketAddress(host, port);
  }

  public String advertisedAddress() {
    return advertisedHost + ":" + port;
  }

  /** Returns only the advertised address, because the node's configuration may contain passwords. */
  @Override
  public String toString() {
    return "Kafka's port " + advertisedAddress();
  }
}
