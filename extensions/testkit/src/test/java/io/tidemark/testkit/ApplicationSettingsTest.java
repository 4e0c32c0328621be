package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ApplicationSettingsTest {
  private static final String APPLICATION = "config.resource";

  @BeforeEach
  void takeSettingsOfARealCluster() {
    System.setProperty(APPLICATION, "real-cluster.conf");
    ConfigFactory.invalidateCaches();
  }

  @AfterEach
  void giveBack() {
    System.clearProperty(APPLICATION);
    ConfigFactory.invalidateCaches();
  }

  @Test
  void the_test_kit_ignores_the_configuration_file_of_the_application() {
    assertThrows(ConfigException.class, ConfigFactory::load);

    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      kit.createTopic("orders", 1);

      assertEquals(
          List.of(), kit.node(1).settings().config().getStringList("akka.cluster.seed-nodes"));
    }
  }
}
