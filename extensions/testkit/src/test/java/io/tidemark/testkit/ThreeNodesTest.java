package io.tidemark.testkit;

import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ThreeNodesTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes().withNetworkFaults();

  @Test
  void the_leader_is_killed_while_records_are_written() {
    TIDEMARK.createTopic("killed", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "killed")) {
      InProcessNodes.await(numbers.write(100));
      int leader = TIDEMARK.leader("killed", 0);

      CompletableFuture<Void> more = numbers.write(500);
      TIDEMARK.kill(leader);
      InProcessNodes.await(more);
      // The old leader may have acknowledged all of those, but these need a new leader.
      InProcessNodes.await(numbers.write(100));

      TIDEMARK.awaitOtherLeader("killed", 0, leader);
      TIDEMARK.restart(leader);
      TIDEMARK.awaitInSync("killed");
      numbers.assertAllThere();
    }
  }

  @Test
  @Tag("long")
  void the_leader_is_isolated_and_rejoins() {
    TIDEMARK.createTopic("cut", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "cut")) {
      InProcessNodes.await(numbers.write(100));
      int leader = TIDEMARK.leader("cut", 0);

      TIDEMARK.isolate(leader);
      CompletableFuture<Void> more = numbers.write(100);
      TIDEMARK.awaitOtherLeader("cut", 0, leader);
      InProcessNodes.await(more);
      TIDEMARK.heal();

      TIDEMARK.awaitInSync("cut");
      numbers.assertAllThere();
    }
  }

  @Test
  @Tag("long")
  void a_node_that_is_stopped_hands_over() {
    TIDEMARK.createTopic("stopped", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "stopped")) {
      int leader = TIDEMARK.leader("stopped", 0);

      TIDEMARK.stop(leader);
      InProcessNodes.await(numbers.write(10));

      TIDEMARK.restart(leader);
      TIDEMARK.awaitInSync("stopped");
      numbers.assertAllThere();
    }
  }
}
