package io.tidemark.internal.settings;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The class is in the module common, but these tests need the settings of the storage plugins. */
class SettingNameValidatorTest {
  private static Config config(String changes) {
    return ConfigFactory.parseString(changes).withFallback(ConfigFactory.load()).resolve();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tidemark.storage.directry | tidemark.storage.directory",
        "tidemark.storag.max-open-files | tidemark.storage.max-open-files",
        "tidemark.broker.idd | tidemark.broker.id",
        "tidemark.journal.os.flush-polici | tidemark.journal.os.flush-policy"
      })
  void a_misspelled_setting_is_reported_with_a_suggestion(String typo, String closestMatch) {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> SettingNameValidator.check(config(typo + " = 1")));

    assertEquals(
        typo + " is not a setting; did you mean " + closestMatch + "?", rejection.getMessage());
  }

  @Test
  void a_misspelled_system_property_is_reported_but_an_application_property_is_not() {
    System.setProperty("tidemark.storage.directry", "data");
    System.setProperty("tidemark.shop.region", "north");
    try {
      ConfigFactory.invalidateCaches();
      IllegalArgumentException rejection =
          assertThrows(
              IllegalArgumentException.class, () -> SettingNameValidator.check(config("")));

      assertEquals(
          "tidemark.storage.directry is not a setting; did you mean tidemark.storage.directory?",
          rejection.getMessage());
    } finally {
      System.clearProperty("tidemark.storage.directry");
      System.clearProperty("tidemark.shop.region");
      ConfigFactory.invalidateCaches();
    }
  }

  @Test
  void every_unknown_setting_is_reported() {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () ->
                SettingNameValidator.check(
                    config("tidemark { one.thing = 1, another.thing = 2 }")));

    assertEquals(
        "tidemark.another.thing is not a setting; tidemark.one.thing is not a setting",
        rejection.getMessage());
  }

  /**
   * The setting would have no effect, because partition logs use the application journal's writers.
   */
  @Test
  void the_writers_setting_is_rejected_for_a_partition_log_journal() {
    assertThrows(
        IllegalArgumentException.class,
        () -> SettingNameValidator.check(config("tidemark.log-journal.os.writers = 5")));
  }

  @Test
  void a_misspelled_setting_in_a_plugin_with_a_quoted_name_is_reported() {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> SettingNameValidator.check(config("tidemark.journal.\"my.own\".writer = 1")));

    assertEquals("tidemark.journal.\"my.own\".writer is not a setting", rejection.getMessage());
  }

  @Test
  void setting_names_are_found_with_an_empty_context_class_loader() {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    Config config = config("");
    try {
      for (ClassLoader other : new ClassLoader[] {ClassLoader.getPlatformClassLoader(), null}) {
        thread.setContextClassLoader(other);
        assertDoesNotThrow(() -> SettingNameValidator.check(config));
      }
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "tidemark.broker.id = 1, tidemark.controller.voters = [a]",
        "tidemark.journal.os.replay-filter.mode = off",
        "tidemark.journal.os.event-adapters.mine = c",
        "tidemark.journal.os.event-adapter-bindings { \"a.B\" = mine }",
        "tidemark.journal.mine = ${tidemark.journal-plugin} { flush-policy = os, writers = 1 }",
        "tidemark.snapshot-store.circuit-breaker.max-failures = 7",
        "tidemark.controller.voters { 0 = \"a:1\", 1 = \"b:1\" }",
        "tidemark.journal.\"my.own\" { flush-policy = os, replay-filter.mode = off }",
        "tidemark.dispatcher { throughput = 7, fork-join-executor.parallelism-max = 4 }",
        "elsewhere.tidemark.x = 1"
      })
  void known_settings_and_user_defined_plugin_settings_are_accepted(String settings) {
    assertDoesNotThrow(() -> SettingNameValidator.check(config(settings)));
  }

  @Test
  void a_setting_of_a_missing_module_names_the_dependency() {
    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> SettingNameValidator.check(config("tidemark.kafka.port = 9092")));

    assertEquals(
        "The settings of tidemark.kafka need the dependency tidemark-kafka-protocol. If you build a"
            + " single jar, let the build merge all files named reference.conf",
        rejection.getMessage());
  }
}
