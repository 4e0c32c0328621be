package io.tidemark.internal.kafka.common;

import io.tidemark.internal.settings.SettingsReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;

/**
 * The settings under {@code tidemark.kafka.oauth}, which let Kafka clients authenticate with signed
 * JSON Web Tokens (SASL OAUTHBEARER, KIP-768). The token's subject becomes the user name for ACLs
 * and quotas.
 *
 * @param jwksUrl where the issuer's public keys are; empty when tokens are not accepted
 */
record OAuthSettings(String jwksUrl, String issuer, String audience) {
  static final String MECHANISM = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;

  /** The size limit of a SASL message with a token, which is higher than other mechanisms need. */
  static final int MAX_TOKEN_BYTES = 16 << 10;

  private static final String PATH = "tidemark.kafka.oauth.";

  static OAuthSettings from(SettingsReader reader) {
    OAuthSettings oauth =
        new OAuthSettings(
            reader.getString(PATH + "jwks-url"),
            reader.getString(PATH + "issuer"),
            reader.getString(PATH + "audience"));
    if (!oauth.isEnabled()) {
      return oauth;
    }
    if (!oauth.jwksUrl.matches("(https|file):.+")) {
      reader.fail(PATH + "jwks-url", oauth.jwksUrl, "a URL that begins with https: or file:");
    }
    for (String requiredPath :
        List.of(PATH + "issuer", PATH + "audience", "tidemark.kafka.tls.keystore")) {
      if (reader.getString(requiredPath).isEmpty()) {
        reader.fail(requiredPath, "empty", "a value, when there is a " + PATH + "jwks-url");
      }
    }
    return oauth;
  }

  boolean isEnabled() {
    return !jwksUrl.isEmpty();
  }

  /**
   * Adds the settings with which Kafka's channel validates tokens.
   *
   * @param prefix the listener's prefix for settings of the OAUTHBEARER mechanism
   */
  void configure(String prefix, Map<String, Object> config) {
    // Kafka loads keys only from URLs that this system property allows. Shading renames the
    // property, so setting it does not affect the application's own Kafka clients.
    System.getProperties()
        .merge(
            BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG,
            jwksUrl,
            (allowedUrls, url) -> allowedUrls + "," + url);
    config.put(
        prefix + SaslConfigs.SASL_JAAS_CONFIG,
        OAuthBearerLoginModule.class.getName() + " required;");
    // Replace Kafka's default handler, which accepts unsigned tokens.
    config.put(
        prefix + BrokerSecurityConfigs.SASL_SERVER_CALLBACK_HANDLER_CLASS_CONFIG,
        OAuthBearerValidatorCallbackHandler.class);
    // Without this setting, a connection would stay usable after its token expired. With it, the
    // client must re-authenticate in time (KIP-368).
    config.put(
        prefix + BrokerSecurityConfigs.CONNECTIONS_MAX_REAUTH_MS_CONFIG, TimeUnit.DAYS.toMillis(1));
    config.put(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL, jwksUrl);
    config.put(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_ISSUER, issuer);
    config.put(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE, audience);
    config.put(BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG, MAX_TOKEN_BYTES);
  }
}
