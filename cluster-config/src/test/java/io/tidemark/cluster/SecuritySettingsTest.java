package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.security.SecuritySettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecuritySettingsTest {
  private static Config node(String host, String settings) {
    return ConfigFactory.load(
        ConfigFactory.parseString(
            """
        tidemark { broker.id = 1, controller.voters = ["h:1"], storage.directory = d }
        akka.remote.artery.canonical.hostname = "%s"
        %s
        """
                .formatted(host, settings)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.0.0.1 | '' | set tidemark.security.insecure = on",
        "10.0.0.1 | tidemark.security.secret = hidden0123456789 | does not check",
        "<getHostAddress> | '' | a loopback address",
        "127.0.0.1 | akka.remote.artery.bind.hostname = 0.0.0.0 | bind.hostname is 0.0.0.0",
        "127.0.0.1 | tidemark.security.secret = hidden | at least 16",
        "127.0.0.1 | tidemark.security.secret = [hidden0123456789] | a text",
        "127.0.0.1 | tidemark.security.login = [hidden0123456789] | a text",
        "127.0.0.1 | tidemark.security.users = [hidden] | name:secret",
        "127.0.0.1 | tidemark.security.users = [\"a:hidden0123456789\"] | secret is empty",
        "127.0.0.1 | tidemark.security.super-users = [alice] | and a name",
        "127.0.0.1 | tidemark.security.quotas.overrides = [{ bytes = 1 }] | bytes-in",
        "127.0.0.1 | tidemark.ports.artery = 2551 | Artery does not use TLS",
        "127.0.0.1 | tidemark.ports.data = 70000 | 0 to 65535"
      })
  void a_settings_error_says_how_to_fix_it_and_shows_no_secret(
      String host, String settings, String advice) {
    String message =
        assertThrows(
                IllegalArgumentException.class, () -> TidemarkSettings.check(node(host, settings)))
            .getMessage();

    assertTrue(message.contains(advice) && !message.contains("hidden"), message);
  }

  @ParameterizedTest
  @CsvSource({
    "tidemark.security.insecure = on, 0",
    "akka.remote.artery.transport = tls-tcp, 1",
    "include \"tidemark-tls\", 0",
    "'akka.remote.artery.transport = tls-tcp, tidemark.security.authorization = on', 2"
  })
  void tls_or_the_insecure_setting_allows_a_non_loopback_address(String settings, int warnings) {
    Config config = node("10.0.0.1", settings);

    TidemarkSettings.check(config);

    assertEquals(warnings, SecuritySettings.from(config).checkExposure(config).size());
  }
}
