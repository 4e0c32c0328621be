package io.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.ConsumerSettings.BadRecords;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.serialization.Deserializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsumerSettingsTest {
  private static ConsumerSettings<String, String> settings(String changes) {
    Config config =
        ConfigFactory.parseString(changes)
            .withFallback(ConfigFactory.load().getConfig("tidemark.consumer"));
    return ConsumerSettings.create(null, config, Deserializer.string(), Deserializer.string());
  }

  private static List<Object> all(ConsumerSettings<?, ?> settings) {
    return List.of(
        settings.validated().groupId(),
        settings.validated().rack(),
        settings.offsetReset(),
        settings.badRecords(),
        settings.validated().deadLetterTopic(),
        settings.validated().prefetch(),
        settings.validated().heartbeatIntervalMs(),
        settings.validated().sessionTimeoutMs(),
        settings.validated().drainTimeoutMs(),
        settings.validated().commitTimeoutMs());
  }

  @Test
  void the_reference_configuration_gives_the_expected_defaults() {
    assertEquals(
        List.of(
            "",
            "",
            OffsetReset.EARLIEST_THEN_FAIL,
            BadRecords.STOP,
            "",
            2,
            1_000,
            10_000,
            5_000,
            60_000),
        all(settings("")));
  }

  @Test
  void each_method_changes_only_its_own_setting() {
    ConsumerSettings<String, String> changed =
        settings("")
            .withGroupId("billing")
            .withRack("a")
            .withOffsetReset(OffsetReset.FAIL)
            .withDeadLetterTopic("dead")
            .withPrefetch(7)
            .withSessionTimeout(Duration.ofSeconds(20))
            .withHeartbeatInterval(Duration.ofSeconds(9))
            .withDrainTimeout(Duration.ofSeconds(3))
            .withCommitTimeout(Duration.ofSeconds(4));

    assertEquals(
        List.of(
            "billing",
            "a",
            OffsetReset.FAIL,
            BadRecords.DEAD_LETTER,
            "dead",
            7,
            9_000,
            20_000,
            3_000,
            4_000),
        all(changed));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "prefetch = 0                | tidemark.consumer.prefetch is 0; allowed: 1 to 1000",
        "offset-reset = newest       | tidemark.consumer.offset-reset is newest; allowed: one of"
            + " earliest-then-fail, earliest, latest, fail",
        "bad-records = dead-letter   | tidemark.consumer.dead-letter-topic is empty,"
            + " but bad-records = dead-letter needs a topic",
        "session-timeout = 10 ms     | tidemark.consumer.session-timeout is 10 ms; allowed: 1000 ms"
            + " to 300000 ms",
        "heartbeat-interval = 6 s    | tidemark.consumer.heartbeat-interval is 6000 ms; allowed: 50"
            + " ms to 5000 ms",
      })
  void an_invalid_value_is_reported_with_the_allowed_values(String setting, String message) {
    assertEquals(
        message,
        assertThrows(IllegalArgumentException.class, () -> settings(setting)).getMessage());
  }

  @Test
  void a_null_argument_is_reported_with_its_name() {
    Map<String, UnaryOperator<ConsumerSettings<String, String>>> setters =
        Map.of(
            "group-id", it -> it.withGroupId(null),
            "rack", it -> it.withRack(null),
            "offset-reset", it -> it.withOffsetReset(null),
            "bad-records", it -> it.withBadRecords(null),
            "dead-letter-topic", it -> it.withDeadLetterTopic(null),
            "session-timeout", it -> it.withSessionTimeout(null),
            "heartbeat-interval", it -> it.withHeartbeatInterval(null),
            "drain-timeout", it -> it.withDrainTimeout(null),
            "commit-timeout", it -> it.withCommitTimeout(null),
            "listener", it -> it.withListener(null));

    setters.forEach(
        (name, setter) ->
            assertEquals(
                name,
                assertThrows(NullPointerException.class, () -> setter.apply(settings("")))
                    .getMessage()));
  }
}
