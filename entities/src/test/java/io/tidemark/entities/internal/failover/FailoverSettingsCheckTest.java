package io.tidemark.entities.internal.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import akka.actor.ActorSystem;
import akka.actor.Deployer;
import akka.actor.ReflectiveDynamicAccess;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailoverSettingsCheckTest {
  private static List<String> warnings(String settings) {
    var config =
        ConfigFactory.load(ConfigFactory.parseString("include \"entity-failover\"\n" + settings));
    ClassLoader classes = FailoverSettingsCheckTest.class.getClassLoader();
    var system = new ActorSystem.Settings(classes, config, "test");
    return FailoverSettingsCheck.warnings(
        config, new Deployer(system, new ReflectiveDynamicAccess(classes)));
  }

  @Test
  void the_defaults_cause_no_warning() {
    assertEquals(List.of(), warnings(""));
  }

  @Test
  void entities_without_large_stacks_or_the_mailbox_cause_warnings() {
    assertLinesMatch(
        List.of(".*orders.*two nodes.*", ".*orders.*small stacks.*"),
        warnings("akka.actor.deployment.\"/sharding/orders/*/*\".dispatcher = mine"));
  }

  @Test
  void a_deployment_that_hides_the_one_of_entities_or_singletons_causes_warnings() {
    assertLinesMatch(
        List.of(".*/sharding/orders/\\*/\\* .*two nodes.*", ".*small stacks.*"),
        warnings("akka.actor.deployment.\"/sharding/orders\".dispatcher = mine"));
    assertLinesMatch(
        List.of(".*singletonManagerjobs.*two nodes.*", ".*small stacks.*"),
        warnings("akka.actor.deployment.\"/singletonManagerjobs/jobs\".dispatcher = mine"));
  }

  @Test
  void another_mailbox_for_children_or_another_default_causes_a_warning() {
    assertLinesMatch(
        List.of("The children at /sharding/.*two nodes.*"),
        warnings("akka.actor.deployment.\"/sharding/*/*/*/worker\".mailbox = mine"));
    assertLinesMatch(
        List.of("akka.actor.default-dispatcher.type is Dispatcher, .*"),
        warnings("akka.actor.default-dispatcher.type = Dispatcher"));
  }
}
