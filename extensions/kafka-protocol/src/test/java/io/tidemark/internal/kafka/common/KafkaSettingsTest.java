package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.kafka.KafkaPortProvider;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaSettingsTest {
  private static Config config(String settings) {
    return ConfigFactory.parseString(settings).withFallback(ConfigFactory.defaultReference());
  }

  @Test
  void the_port_is_closed_by_default() {
    assertTrue(new KafkaPortProvider().open(config("")).isEmpty());
  }

  @Test
  void the_default_connection_limits_admit_the_largest_group_from_one_address_plus_other_clients() {
    var maximum = KafkaSettings.from(config("tidemark.kafka.port = 9092")).maxConnections();

    assertThat(maximum.perAddress()).isGreaterThan(3 * GroupSettings.DEFAULT.maxMembers());
    assertThat(maximum.total()).isGreaterThan(maximum.perAddress());
  }

  @Test
  void advertised_host_overrides_the_bind_host_in_the_advertised_address() {
    KafkaSettings settings =
        KafkaSettings.from(
            config(
                """
                tidemark.kafka {
                  port = 9092, host = "0.0.0.0", allow-insecure = on
                  advertised-host = "node-1.example"
                }
                """));

    assertEquals("node-1.example:9092", settings.advertisedAddress());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "host = 0.0.0.0, allow-insecure = on | tidemark.kafka.advertised-host is 0.0.0.0",
        "advertised-host = 0.0.0.0 | tidemark.kafka.advertised-host is 0.0.0.0",
        "host = 0.0.0.0, advertised-host = a.example | tidemark.kafka.host is 0.0.0.0",
        "port = 70000 | tidemark.kafka.port is 70000",
        "num-partitions = 1001 | tidemark.kafka.num-partitions is 1001",
        "max-connections = 0 | tidemark.kafka.max-connections is 0"
      })
  void an_invalid_setting_is_rejected_with_its_name_and_value(String setting, String message) {
    String all = "tidemark.kafka { port = 9092, " + quoted(setting) + " }";

    var rejection =
        assertThrows(IllegalArgumentException.class, () -> KafkaSettings.from(config(all)));

    assertTrue(rejection.getMessage().startsWith(message), rejection.getMessage());
  }

  @Test
  void the_users_setting_is_rejected_in_a_locale_whose_digits_break_the_scram_login() {
    Config withUser = config("tidemark.kafka { port = 9092, users = [\"anna:secret\"] }");
    Locale before = Locale.getDefault(Locale.Category.FORMAT);
    try {
      Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
      var rejection =
          assertThrows(IllegalArgumentException.class, () -> KafkaSettings.from(withUser));
      assertTrue(
          rejection.getMessage().contains("-Duser.extensions=u-nu-latn"), rejection.getMessage());

      Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG-u-nu-latn"));
      assertTrue(KafkaSettings.from(withUser).security().usesSasl());
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, before);
    }
  }

  private static String quoted(String settings) {
    return settings.replaceAll("([\\w.-]+\\.[\\w.]+)", "\"$1\"");
  }

  @Test
  void a_kafka_port_without_tls_is_rejected_when_remoting_uses_tls() {
    String node = "akka.remote.artery.transport = tls-tcp, tidemark.kafka { port = 9092, %s }";
    for (String weak : List.of("", "host = \"10.0.0.1\", users = [\"a:b\"]")) {
      var rejection =
          assertThrows(
              IllegalArgumentException.class,
              () -> KafkaSettings.from(config(node.formatted(weak))));
      assertTrue(rejection.getMessage().contains("the node's other ports"), rejection.getMessage());
    }
  }
}
