package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class EntitySettingsTest {
  private static List<String> warnings(String settings) {
    return EntitySettings.warnings(
        ConfigFactory.load(ConfigFactory.parseString("include \"entity-failover\"\n" + settings)));
  }

  @Test
  void the_defaults_cause_no_warning() {
    assertEquals(List.of(), warnings(""));
  }

  @Test
  void entities_without_large_stacks_or_the_mailbox_cause_warnings() {
    assertLinesMatch(
        List.of(".*orders.*small stacks.*", ".*orders.*two nodes.*"),
        warnings("akka.actor.deployment.\"/sharding/orders/*/*\".dispatcher = mine"));
  }
}
