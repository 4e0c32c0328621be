package io.tidemark.cluster.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.jvm.ProjectTree;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostSettingsCheckTest {
  private static Config included(String settings) {
    return ConfigFactory.parseString(settings).withFallback(ConfigFactory.load("tidemark-node"));
  }

  @Test
  void a_system_name_that_only_some_seed_nodes_share_is_accepted() {
    Config config =
        included("akka.cluster.seed-nodes = [\"akka://store@a:25520\", \"akka://shop@b:25520\"]");

    HostSettingsCheck.checkSeedNodes(config, "shop");

    assertThatThrownBy(() -> HostSettingsCheck.checkSeedNodes(config, "Shop"))
        .hasMessageContainingAll("'Shop'", "store@a:25520", "shop@b:25520");
  }

  @Test
  void a_missing_include_is_reported_with_the_line_to_add() {
    assertThatThrownBy(() -> HostSettingsCheck.check(ConfigFactory.load()))
        .hasMessageEndingWith("include required(classpath(\"tidemark-node.conf\"))");
  }

  @ParameterizedTest
  @CsvSource({
    "tidemark.ports.liveness, 0",
    "tidemark.data-connections, off",
    "akka.version, 0.9.1",
    "akka.version, 1.6.0",
    "akka.version, 2.0.0"
  })
  void a_risky_application_setting_causes_one_warning_that_names_the_setting(
      String path, String value) {
    assertThat(HostSettingsCheck.warnings(included(path + " = " + value)))
        .singleElement()
        .asString()
        .startsWith(path);
  }

  @ParameterizedTest
  @CsvSource({
    "akka.cluster.roles.0 = backend, -Dakka.cluster.roles.1=tidemark",
    "'akka.cluster.roles = [tidemark, tidemark-failover]', akka.library-extensions +=",
    "akka.actor.serialization-bindings.\"java.lang.Record\" = mine, Bind an interface"
  })
  void an_application_setting_that_breaks_the_node_is_rejected_with_advice_on_how_to_fix_it(
      String setting, String remedy) {
    assertThatThrownBy(() -> HostSettingsCheck.check(included(setting)))
        .hasMessageContaining(remedy);
  }

  @Test
  void exactly_the_versions_that_the_checks_read_from_the_table_cause_no_warning() {
    List<String> table =
        ProjectTree.read("docs/installing.md")
            .lines()
            .filter(line -> line.matches("\\| \\w+ \\| \\d+\\.\\d+\\.\\d+ \\|.*"))
            .map(line -> line.split(" \\| ")[1])
            .toList();

    assertThat(HostSettingsCheck.TESTED_VERSIONS).hasSameElementsAs(table);
    for (String version : table) {
      assertThat(HostSettingsCheck.warnings(included("akka.version = " + version))).isEmpty();
    }
  }
}
