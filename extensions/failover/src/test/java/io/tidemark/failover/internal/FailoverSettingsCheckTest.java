package io.tidemark.failover.internal;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import akka.actor.ActorSystem;
import akka.actor.Deployer;
import akka.actor.ReflectiveDynamicAccess;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailoverSettingsCheckTest {
  private static Config config(String settings) {
    return ConfigFactory.load(
        ConfigFactory.parseString("include \"tidemark-failover\"\n" + settings));
  }

  private static List<String> warnings(String settings) {
    Config config = config(settings);
    FailoverSettingsCheck.check(config);
    ClassLoader classes = FailoverSettingsCheckTest.class.getClassLoader();
    var system = new ActorSystem.Settings(classes, config, "test");
    return FailoverSettingsCheck.warnings(
        config, new Deployer(system, new ReflectiveDynamicAccess(classes)));
  }

  @Test
  void the_defaults_cause_no_warning() {
    assertEquals(List.of(), warnings(""));
  }

  @ParameterizedTest
  @CsvSource({
    "akka.cluster.roles = [backend], akka.cluster.roles += tidemark-failover",
    "akka.cluster.roles.0 = backend, -Dakka.cluster.roles.1=tidemark-failover",
    "akka.cluster.sharding.guardian-name = shards, remove this setting",
    "akka.coordinated-shutdown.phases.cluster-exiting-done.depends-on = [mine], += tidemark-end-lease",
    "akka.cluster.split-brain-resolver.stable-after = 30 s, min-number-of-hand-over-retries = 33",
    "akka.actor.default-mailbox.mailbox-type = Mine, Remove this setting"
  })
  void an_unsafe_setting_is_rejected_with_a_message_that_says_how_to_fix_it(
      String setting, String remedy) {
    assertThatThrownBy(() -> FailoverSettingsCheck.check(config(setting)))
        .hasMessageContaining(remedy);
  }

  @Test
  void an_actor_deployment_that_shadows_a_deployment_of_tidemark_causes_a_warning() {
    assertLinesMatch(
        List.of(".*/sharding/orders/\\* .*small stacks.*"),
        warnings("akka.actor.deployment.\"/sharding/orders\".dispatcher = mine"));
    assertLinesMatch(
        List.of("The shard coordinator at /sharding/ordersCoordinator/.*"),
        warnings("akka.actor.deployment.\"/sharding/ordersCoordinator\".dispatcher = mine"));
  }

  @Test
  void overriding_the_mailbox_of_entity_children_or_the_default_dispatcher_type_causes_a_warning() {
    assertLinesMatch(
        List.of("The actors at /sharding/.*two nodes.*"),
        warnings("akka.actor.deployment.\"/sharding/*/*/*/worker\".mailbox = mine"));
    assertLinesMatch(
        List.of("akka.actor.default-dispatcher.type is Dispatcher, .*"),
        warnings("akka.actor.default-dispatcher.type = Dispatcher"));
  }
}
