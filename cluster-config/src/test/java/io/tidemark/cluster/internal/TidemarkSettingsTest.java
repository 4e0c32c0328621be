package io.tidemark.cluster.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.settings.SettingNameValidator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TidemarkSettingsTest {
  private static final String COMPLETE =
      """
      tidemark.broker.id = 7
      tidemark.controller.voters = ["a:1", "2@b:2", "c:3"]
      akka.remote.artery.advanced.maximum-frame-size = 2 MiB
      """;

  @Test
  void the_frame_size_follows_a_larger_frame_size_of_artery_but_not_a_smaller_one() {
    String akkasDefault = "akka.remote.artery.advanced.maximum-frame-size = 256 KiB";

    assertEquals(2 << 20, TidemarkSettings.from(config("")).maxMessageBytes());
    assertEquals(1088 << 10, TidemarkSettings.from(config(akkasDefault)).maxMessageBytes());
  }

  @Test
  void a_valid_configuration_is_parsed_without_warnings_and_with_the_default_rack_and_journal() {
    TidemarkSettings settings = TidemarkSettings.from(config(""));

    assertEquals(7, settings.brokerId());
    assertEquals("", settings.rack());
    assertEquals(List.of("a:1", "b:2", "c:3"), settings.voters());
    assertEquals("tidemark.log-journal.each-commit", settings.journalPluginId());
    assertEquals(2 << 20, settings.maxMessageBytes());
    assertEquals(List.of(), settings.warnings());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tidemark.broker.id | null | nothing | 0 to 2147483647",
        "tidemark.broker.id | -1 | -1 | 0 to 2147483647",
        "tidemark.broker.id | one | one | 0 to 2147483647",
        "tidemark.broker.id | 2147483648 | 2147483648 | 0 to 2147483647",
        "tidemark.max-frame-size | 128KiB | 131072 | 262144 to 58720256 bytes",
        "tidemark.broker.rack | [] | a list or an object | a text",
        "tidemark.controller.voters | [] | [] | a list of host:port, one for each voter",
        "tidemark.controller.voters | null | nothing | a list of host:port, one for each voter",
        "tidemark.controller.voters | [host] | host | a list of host:port, one for each voter",
        "tidemark.controller.voters | a | a | a list of host:port, one for each voter",
        "tidemark.controller.election-timeout | 99ms | 99 ms | 100 ms to 60000 ms",
        "tidemark.controller.election-timeout | 61s | 61000 ms | 100 ms to 60000 ms",
        "tidemark.controller.fetch-timeout | 199ms | 199 ms | 200 ms to 60000 ms",
        "tidemark.controller.fetch-timeout | soon | soon | 200 ms to 60000 ms",
        "tidemark.controller.session-timeout | 499ms | 499 ms | 500 ms to 300000 ms",
        "tidemark.controller.leader-balance-interval | 10ms | 10 ms | 1000 ms to 3600000 ms",
        "tidemark.controller.snapshot-interval | 1023 | 1023 | 1024 to 1073741824 bytes",
        "tidemark.controller.session-timeout | 6m | 360000 ms | 500 ms to 300000 ms",
        "tidemark.replication.flush | never | never | one of each-commit, os",
        "tidemark.replication.fetch-max-bytes | 1023 | 1023 | 1024 to 1073741824 bytes",
        "tidemark.replication.fetch-wait-max | 0 | 0 ms | 1 ms to 30000 ms",
        "tidemark.replication.fetch-min-bytes | 0 | 0 | 1 to 1048576 bytes",
        "tidemark.replication.replica-lag-time-max | 999ms | 999 ms | 1000 ms to 3600000 ms",
        "tidemark.replication.pending-max-bytes | 1MiB | 1048576 | 2097152 to 1073741824 bytes",
        "tidemark.replication.throttled-rate | 2TiB | 2199023255552 | 0 to 1099511627776 bytes",
        "tidemark.replication.retention-check-interval | 0 | 0 ms | 100 ms to 86400000 ms",
      })
  void an_invalid_value_is_reported_with_its_path_and_the_allowed_values(
      String path, String value, String expectedMessage, String allowed) {
    Config wrong = config(path + " = " + value);

    IllegalArgumentException failure =
        assertThrows(IllegalArgumentException.class, () -> TidemarkSettings.from(wrong));

    assertEquals(path + " is " + expectedMessage + "; allowed: " + allowed, failure.getMessage());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "min-insync-replicas = 0",
        "unclean-leader-election = perhaps",
        "retention-time = soon",
        "retention = 1"
      })
  void an_invalid_topic_default_is_reported_with_the_allowed_values(String setting) {
    Config wrong = config("tidemark.topic-defaults." + setting);

    IllegalArgumentException failure =
        assertThrows(IllegalArgumentException.class, () -> TidemarkSettings.from(wrong));

    assertTrue(failure.getMessage().contains(setting + "; allowed: "), failure.getMessage());
    assertThat(failure.getMessage()).startsWith("tidemark.topic-defaults.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tidemark.max-frame-size = 256 KiB",
        "tidemark.replication.replica-lag-time-max = 4s",
        "tidemark.controller.voters = [\"a:1\", \"b:2\"]"
      })
  void a_suspicious_setting_causes_a_warning_with_its_path(String setting) {
    List<String> warnings = TidemarkSettings.from(config(setting)).warnings();

    assertEquals(1, warnings.size());
    assertThat(warnings.get(0)).contains(setting.substring(0, setting.indexOf(' ')));
  }

  @Test
  void only_the_broker_id_and_the_voters_are_required_to_parse_the_settings() {
    Config defaults = ConfigFactory.load();
    Config brokerId = ConfigFactory.parseString("tidemark.broker.id = 7");
    Config voters = ConfigFactory.parseString("tidemark.controller.voters = [\"a:1\"]");

    assertEquals(
        7, TidemarkSettings.from(brokerId.withFallback(voters).withFallback(defaults)).brokerId());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TidemarkSettings.from(voters.withFallback(defaults)))
        .withMessageStartingWith("tidemark.broker.id is nothing");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TidemarkSettings.from(brokerId.withFallback(defaults)))
        .withMessageStartingWith("tidemark.controller.voters is nothing");
  }

  private static Config config(String overrides) {
    return ConfigFactory.parseString(overrides)
        .withFallback(ConfigFactory.parseString(COMPLETE))
        .withFallback(ConfigFactory.load())
        .resolve();
  }

  @Test
  void an_unknown_setting_is_rejected_with_a_spelling_suggestion() {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> TidemarkSettings.check(config("tidemark.replication.flsh = os")));

    assertEquals(
        "tidemark.replication.flsh is not a setting; did you mean tidemark.replication.flush?",
        rejection.getMessage());
  }

  @Test
  void an_invalid_consumer_setting_is_rejected_before_startup() {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> TidemarkSettings.check(config("tidemark.consumer.prefetch = 0")));

    assertTrue(
        rejection.getMessage().contains("tidemark.consumer.prefetch"), rejection.getMessage());
  }

  @Test
  void topic_defaults_accept_kafkas_names_and_sizes_with_units() {
    Config config =
        config(
            """
            tidemark.topic-defaults {
              retention.ms = 60000, "min.insync.replicas" = 1, retention-bytes = 10 GiB
            }
            """);

    SettingNameValidator.check(config);

    assertThat(TidemarkSettings.from(config).controller().topicDefaults())
        .hasSize(8)
        .containsAllEntriesOf(
            Map.of(
                "retention-time",
                "60000 ms",
                "min-insync-replicas",
                "1",
                "retention-bytes",
                "10737418240"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"7 d", "unlimited"})
  void a_topic_default_that_is_given_under_both_names_is_rejected(String time) {
    Config config =
        config("tidemark.topic-defaults { retention.ms = 5, retention-time = %s }".formatted(time));

    assertThatThrownBy(() -> TidemarkSettings.from(config))
        .hasMessageContaining("either this or retention-time");
  }
}
