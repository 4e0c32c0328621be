package io.tidemark.internal.kafka.common;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.security.ConnectionLimits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.utils.Time;

/**
 * Holds the TLS and SASL settings of a node's listener for Kafka clients. It translates them into
 * Kafka's broker configuration, so that Kafka's own network classes can encrypt and authenticate
 * the connections.
 *
 * @param keystore the path of a PKCS#12 file, a PEM file or a directory with the node's key and
 *     certificate, or empty to disable TLS
 * @param truststore the path of the file against which client certificates are verified, or empty
 *     if clients need no certificate
 * @param users the SASL passwords by user name, or empty to disable logins with a password
 * @param oauth the settings for logins with an OAuth bearer token
 */
public record KafkaSecurity(
    String keystore,
    String keystorePassword,
    String truststore,
    String truststorePassword,
    Map<String, String> users,
    OAuthSettings oauth) {

  private static final String PLAIN = "PLAIN";

  /** Returns whether clients have to authenticate, with SASL or with a certificate. */
  boolean requiresAuthentication() {
    return usesSasl() || !truststore.isEmpty();
  }

  /** Returns the listener's keys, or nothing without TLS. */
  public Optional<KafkaKeystore> keys() {
    if (keystore.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(new KafkaKeystore(Path.of(keystore), keystorePassword));
  }

  public boolean usesSasl() {
    return !users.isEmpty() || oauth.isEnabled();
  }

  public SecurityProtocol protocol() {
    if (!usesSasl()) {
      return keystore.isEmpty() ? SecurityProtocol.PLAINTEXT : SecurityProtocol.SSL;
    }
    return keystore.isEmpty() ? SecurityProtocol.SASL_PLAINTEXT : SecurityProtocol.SASL_SSL;
  }

  /**
   * Returns the SASL mechanisms for password logins. PLAIN is offered only with TLS, because it
   * sends the password in clear text.
   */
  private List<String> passwordMechanisms() {
    if (keystore.isEmpty()) {
      return List.copyOf(ScramMechanism.mechanismNames());
    }
    return List.of(
        PLAIN,
        ScramMechanism.SCRAM_SHA_256.mechanismName(),
        ScramMechanism.SCRAM_SHA_512.mechanismName());
  }

  /**
   * Creates the Kafka channel builder that adds TLS and SASL to each new connection.
   *
   * @param apiVersions responds to ApiVersions requests, which clients may send before they
   *     authenticate
   * @param metadata supplies the credentials of users who were added at run time
   * @throws org.apache.kafka.common.KafkaException if a file cannot be read
   */
  public ChannelBuilder createChannelBuilder(
      Function<Short, ApiVersionsResponse> apiVersions, Supplier<MetadataImage> metadata) {
    ListenerName listener = ListenerName.forSecurityProtocol(protocol());
    return ChannelBuilders.serverChannelBuilder(
        listener,
        /* isInterBrokerListener= */ false,
        protocol(),
        new AbstractConfig(
            BrokerSecurityConfigs.CONFIG_DEF, toBrokerConfig(listener), /* doLog= */ false),
        new ScramUsers(users, metadata),
        /* tokenCache= */ null,
        Time.SYSTEM,
        new SilentLogContext(),
        apiVersions);
  }

  private Map<String, Object> toBrokerConfig(ListenerName listener) {
    Map<String, Object> config = new HashMap<>();
    if (!keystore.isEmpty()) {
      config.putAll(keys().orElseThrow().settings());
      // Accept a rotated certificate with a different subject or alternative names, as a restart
      // would.
      config.put(BrokerSecurityConfigs.SSL_ALLOW_DN_CHANGES_CONFIG, true);
      config.put(BrokerSecurityConfigs.SSL_ALLOW_SAN_CHANGES_CONFIG, true);
    }
    if (!truststore.isEmpty()) {
      config.put(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, truststore);
      config.put(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, KafkaKeystore.storeTypeOf(truststore));
      putPassword(config, SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG, truststorePassword);
      config.put(
          listener.configPrefix() + BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG, "required");
    }
    if (!users.isEmpty()) {
      config.put(
          BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG,
          ConnectionLimits.MAX_HANDSHAKE_BYTES);
      config.put(BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG, passwordMechanisms());
      for (String mechanism : passwordMechanisms()) {
        String prefix =
            listener.configPrefix() + mechanism.toLowerCase(Locale.ROOT) + ".sasl.jaas.config";
        config.put(prefix, mechanism.equals(PLAIN) ? plainJaasConfig() : scramJaasConfig());
      }
    }
    if (oauth.isEnabled()) {
      List<String> enabledMechanisms =
          new ArrayList<>(users.isEmpty() ? List.of() : passwordMechanisms());
      enabledMechanisms.add(OAuthSettings.MECHANISM);
      config.put(BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG, enabledMechanisms);
      oauth.configure(listener.saslMechanismConfigPrefix(OAuthSettings.MECHANISM), config);
    }
    return config;
  }

  private static void putPassword(Map<String, Object> config, String name, String password) {
    if (!password.isEmpty()) {
      config.put(name, password);
    }
  }

  private static String scramJaasConfig() {
    return ScramLoginModule.class.getName() + " required;";
  }

  private String plainJaasConfig() {
    StringBuilder jaasConfig =
        new StringBuilder(PlainLoginModule.class.getName()).append(" required");
    users.forEach(
        (name, password) ->
            jaasConfig
                .append(" user_")
                .append(name)
                .append("=\"")
                .append(password.replace("\\", "\\\\").replace("\"", "\\\""))
                .append('"'));
    return jaasConfig.append(';').toString();
  }

  /** Returns only the protocol and the user names, so that the passwords cannot end up in a log. */
  @Override
  public String toString() {
    return protocol() + " with users " + users.keySet();
  }
}
