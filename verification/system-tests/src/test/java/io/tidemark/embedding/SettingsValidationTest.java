package io.tidemark.embedding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.jvm.ProjectTree;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Gives every setting in every module's {@code reference.conf} invalid values. If a new setting
 * fails here, validate it in its module's {@code SettingsCheck}.
 */
class SettingsValidationTest {
  private static final String NODE =
      """
      include required(classpath("tidemark-node.conf"))
      akka.actor.provider = cluster
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      tidemark.broker.id = 1
      tidemark.controller.voters = ["127.0.0.1:0"]
      tidemark.storage.directory = target/settings-validation
      """;

  /** The settings that accept any name or text. */
  private static final Set<String> FREE_TEXT =
      Set.of(
          "tidemark.backup.url",
          "tidemark.broker.rack",
          "tidemark.consumer.dead-letter-topic",
          "tidemark.consumer.group-id",
          "tidemark.consumer.rack",
          "tidemark.entities.journal.journal-name",
          "tidemark.entities.query.journal-name",
          "tidemark.entities.snapshot-store.journal-name",
          "tidemark.entities.state-store.journal-name",
          "tidemark.kafka.advertised-host",
          "tidemark.kafka.host",
          "tidemark.kafka.oauth.audience",
          "tidemark.kafka.oauth.issuer",
          "tidemark.kafka.tls.keystore",
          "tidemark.kafka.tls.keystore-password",
          "tidemark.kafka.tls.truststore",
          "tidemark.kafka.tls.truststore-password",
          "tidemark.management.principal",
          "tidemark.ports.bind-hostname",
          "tidemark.producer.transactional-id",
          "tidemark.restore.from",
          "tidemark.storage.directory");

  /** The settings whose values must stay out of logs. */
  private static final Set<String> SECRETS =
      Set.of(
          "tidemark.kafka.users",
          "tidemark.management.password",
          "tidemark.security.login",
          "tidemark.security.secret",
          "tidemark.security.users");

  private final Config valid = configWith("");

  @Test
  void the_defaults_of_all_modules_are_valid() {
    Tidemark.checkSettings(valid);
  }

  @Test
  @Tag("long")
  void every_setting_of_every_module_rejects_invalid_values() {
    SoftAssertions softly = new SoftAssertions();
    for (String path : allSettings()) {
      assertThat(valid.hasPath(path)).as("system-tests depends on the module of " + path).isTrue();
      softly.assertThat(errorFor(path, List.of(List.of("nested")))).contains(path, "allowed");
      if (FREE_TEXT.contains(path)) {
        continue;
      }
      for (Object value : List.of("nonsense", -7)) {
        String error = errorFor(path, value);
        if (SECRETS.contains(path)) {
          softly.assertThat(error).contains(path, "allowed").doesNotContain(value.toString());
        } else {
          softly.assertThat(error).contains(path, value.toString(), "allowed");
        }
      }
    }
    softly.assertAll();
  }

  @Test
  void an_invalid_partition_count_of_an_additional_journal_is_rejected() {
    Config config =
        configWith(
            "tenants.first = ${tidemark.entities.journal} { journal-name = first, partitions = 0 }");

    assertThatThrownBy(() -> Tidemark.checkSettings(config))
        .hasMessage("tenants.first.partitions is 0; allowed: 1 to 16");
  }

  @Test
  void persistence_plugins_with_conflicting_partition_counts_or_journal_names_are_rejected() {
    Config partitions =
        configWith(
            "tidemark.entities.partitions = 16, copy = ${tidemark.entities.journal} { partitions = 1 }");
    Config adapters = configWith("copy = ${tidemark.entities.query} { journal-name = other }");

    assertThatThrownBy(() -> Tidemark.checkSettings(partitions))
        .hasMessageContaining("__journal disagree about its number of partitions");
    assertThatThrownBy(() -> Tidemark.checkSettings(adapters))
        .hasMessageContainingAll("copy.write-plugin", "the same journal-name");
  }

  @Test
  void overriding_the_sharding_guardian_name_is_rejected_when_fast_failover_is_enabled() {
    Config config =
        configWith(
            """
        include required(classpath("tidemark-failover.conf"))
        akka.cluster.sharding.guardian-name = other
        """);

    assertThatThrownBy(() -> Tidemark.checkSettings(config))
        .hasMessageStartingWith("akka.cluster.sharding.guardian-name is other");
  }

  @Test
  @Tag("long")
  void a_node_does_not_start_with_an_invalid_setting_of_an_optional_module() {
    Config config = configWith("tidemark { auto-start = off, entities.partitions = 17 }");
    ActorTestKit kit = ActorTestKit.create(config);
    try {
      assertThatThrownBy(() -> Tidemark.get(kit.system()))
          .hasMessage("tidemark.entities.partitions is 17; allowed: 1 to 16");
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static List<String> allSettings() {
    List<String> paths =
        ProjectTree.publishedFiles("reference.conf").stream()
            .flatMap(file -> ConfigFactory.parseFile(file.toFile()).resolve().entrySet().stream())
            .map(Map.Entry::getKey)
            .filter(path -> path.startsWith("tidemark."))
            .toList();
    assertThat(paths).containsAll(FREE_TEXT).containsAll(SECRETS);
    return paths;
  }

  private String errorFor(String path, Object value) {
    try {
      Tidemark.checkSettings(valid.withValue(path, ConfigValueFactory.fromAnyRef(value)));
      return "no error";
    } catch (IllegalArgumentException | ConfigException e) {
      return e.getMessage();
    }
  }

  private static Config configWith(String settings) {
    return ConfigFactory.load(ConfigFactory.parseString(NODE + settings));
  }
}
