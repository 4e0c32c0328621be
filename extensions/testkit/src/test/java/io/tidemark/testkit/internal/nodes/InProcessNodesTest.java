package io.tidemark.testkit.internal.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InProcessNodesTest {
  @Test
  void a_port_in_the_shared_settings_is_used_by_node_1_and_incremented_for_the_other_nodes() {
    InProcessNodes nodes =
        new InProcessNodes(
            Path.of("unused"),
            3,
            TestNodeSettings.NONE.plus("tidemark.kafka.port = 9092"),
            false,
            (id, system) -> {});

    assertEquals(
        List.of(9092, 9093, 9094),
        Stream.of(1, 2, 3).map(id -> nodes.config(id).getInt("tidemark.kafka.port")).toList());
  }

  @Test
  void per_node_settings_override_shared_settings_and_their_ports_are_not_incremented() {
    TestNodeSettings settings =
        TestNodeSettings.NONE
            .plus(id -> id == 2 ? "shop.name = second, tidemark.ports.client = 7000" : "")
            .plus("shop.name = any, tidemark.ports.client = 8001");
    InProcessNodes nodes =
        new InProcessNodes(Path.of("unused"), 3, settings, false, (id, system) -> {});

    assertEquals(
        List.of("any", "second", "any"),
        Stream.of(1, 2, 3).map(id -> nodes.config(id).getString("shop.name")).toList());
    assertEquals(
        List.of("127.0.0.1:8001", "127.0.0.1:7000", "127.0.0.1:8003"), nodes.clientAddresses());
  }

  @Test
  void settings_cannot_disable_the_test_mode_that_network_faults_need() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .withNetworkFaults()
            .withSettings(id -> ArteryNetworkPartitions.TEST_MODE + " = off")
            .onStart((id, system) -> {})) {
      String message = assertThrows(IllegalArgumentException.class, kit::start).getMessage();
      assertTrue(
          message.contains(ArteryNetworkPartitions.TEST_MODE)
              && message.contains("withNetworkFaults() needs that mode"),
          message);
    }
  }
}
