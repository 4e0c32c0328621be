package io.tidemark.internal.kafka.common;

import com.typesafe.config.Config;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.metadata.TopicConfig;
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
 * @param nodeConfig the node's whole configuration, from which the broker settings shown by Kafka's
 *     admin tools are derived
 */
public record KafkaSettings(
    int port,
    String host,
    String advertisedHost,
    NewTopicDefaults newTopics,
    ConnectionLimits.Maximum maxConnections,
    KafkaSecurity security,
    String directory,
    Config nodeConfig) {
  private static final String PATH = "tidemark.kafka.";
  private static final String DIRECTORY_PATH = "tidemark.storage.directory";
  private static final Pattern USER_AND_PASSWORD = Pattern.compile("([\\w-]+):(.+)");

  /**
   * Reads and validates the settings under {@code tidemark.kafka}.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static KafkaSettings from(Config config) {
    SettingsReader reader = new SettingsReader(config);
    String host = reader.getString(PATH + "host");
    String advertised = reader.getString(PATH + "advertised-host");
    KafkaSettings settings =
        new KafkaSettings(
            reader.getInt(PATH + "port", 0, 65_535),
            host,
            advertised.isEmpty() ? host : advertised,
            new NewTopicDefaults(
                isEnabled(reader, "auto-create-topics"),
                reader.getInt(PATH + "num-partitions", 1, NewPartitions.MAX_PARTITIONS),
                reader.getInt(PATH + "default-replication-factor", 1, 32_767),
                TopicConfig.readDefaults(reader)),
            ConnectionLimits.Maximum.from(config, "tidemark.kafka"),
            readSecurity(reader, reader.getCredentials(PATH + "users")),
            config.hasPath(DIRECTORY_PATH)
                ? Path.of(config.getString(DIRECTORY_PATH)).toAbsolutePath().toString()
                : "",
            config);
    if (!settings.security.truststore().isEmpty() && settings.security.keystore().isEmpty()) {
      reader.fail(PATH + "tls.keystore", "empty", "the node's own key, when there is a truststore");
    }
    boolean allowInsecure = isEnabled(reader, "allow-insecure");
    if (settings.port > 0) {
      settings.validateAddresses(reader, allowInsecure);
      if (!allowInsecure) {
        settings.validateAgainstNodeSecurity(SecuritySettings.from(config), reader);
      }
    }
    return settings;
  }

  private static KafkaSecurity readSecurity(SettingsReader reader, List<String> users) {
    Map<String, String> passwords = new TreeMap<>();
    for (String user : users) {
      Matcher parts = USER_AND_PASSWORD.matcher(user);
      if (!parts.matches()) {
        // The message omits the value, because it may contain a password.
        reader.fail(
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
        reader.getString(PATH + "tls.keystore"),
        reader.getString(PATH + "tls.keystore-password"),
        reader.getString(PATH + "tls.truststore"),
        reader.getString(PATH + "tls.truststore-password"),
        passwords,
        OAuthSettings.from(reader));
  }

  /**
   * Rejects a JVM whose locale does not use the digits 0 to 9. Kafka's SCRAM code writes its
   * iteration count with the locale's digits, so every client would reject the node's message, and
   * no login would succeed.
   */
  private static void requireAsciiDigits() {
    Locale locale = Locale.getDefault(Locale.Category.FORMAT);
    if (DecimalFormatSymbols.getInstance(locale).getZeroDigit() != '0') {
      throw new IllegalArgumentException(
          ("%susers is set, but Kafka's SCRAM login does not work in this JVM's locale (%s), which"
                  + " has other digits than 0 to 9. Start Java with -Duser.extensions=u-nu-latn.")
              .formatted(PATH, locale));
    }
  }

  private static boolean isEnabled(SettingsReader reader, String name) {
    return List.of("on", "true")
        .contains(reader.getOneOf(PATH + name, List.of("on", "off", "true", "false")));
  }

  /**
   * Rejects a wildcard as the advertised host, and a bind address that cannot be resolved or that
   * would let other hosts connect without authentication.
   */
  private void validateAddresses(SettingsReader reader, boolean allowInsecure) {
    // An unresolvable advertised host is accepted, because only clients need to resolve it.
    InetAddress advertised = new InetSocketAddress(advertisedHost, port).getAddress();
    if (advertised != null && advertised.isAnyLocalAddress()) {
      reader.fail(
          PATH + "advertised-host",
          advertisedHost,
          "the name or address by which clients reach this node; nobody can connect to a wildcard");
    }
    InetAddress address = bindAddress().getAddress();
    if (address == null) {
      reader.fail(PATH + "host", host, "a name that this host can resolve, or an address");
    } else if (!allowInsecure
        && !security.requiresAuthentication()
        && !address.isLoopbackAddress()) {
      reader.fail(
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
  private void validateAgainstNodeSecurity(SecuritySettings nodeSecurity, SettingsReader reader) {
    if ((nodeSecurity.tls() || !nodeSecurity.secret().isEmpty())
        && !security.requiresAuthentication()) {
      reader.fail(
          PATH + "users",
          "empty",
          "users or a truststore, because the node's other ports authenticate; or set allow-insecure = on");
    }
    if (nodeSecurity.tls()
        && security.keystore().isEmpty()
        && !bindAddress().getAddress().isLoopbackAddress()) {
      reader.fail(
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

  /**
   * Returns only the advertised address, because the node's configuration may contain passwords.
   */
  @Override
  public String toString() {
    return "Kafka's port " + advertisedAddress();
  }
}
