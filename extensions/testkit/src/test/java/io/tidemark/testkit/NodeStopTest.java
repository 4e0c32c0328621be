package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.Tidemark;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class NodeStopTest {
  @Test
  void a_stopped_node_is_neither_ready_nor_the_controller() {
    try (TidemarkTestKit cluster = TidemarkTestKit.singleNode().start()) {
      Tidemark node = Tidemark.get(cluster.node(1));

      InProcessNodes.await(node.stop());

      assertThat(node.isReady()).isFalse();
      assertThat(node.isController()).isFalse();
    }
  }
}
