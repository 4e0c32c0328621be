package io.tidemark.testkit;

import io.tidemark.cluster.internal.node.Node;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ThreeNodesTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes().withNetworkFaults();

  @Test
  void no_acknowledged_record_is_lost_when_the_leader_is_killed_during_writes() {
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
      numbers.assertAllStored();
    }
  }

  @Test
  @Tag("long")
  void an_isolated_leader_is_replaced_and_rejoins_the_isr_without_losing_records() {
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
      numbers.assertAllStored();
    }
  }

  @Test
  @Tag("long")
  void
      a_leader_that_stops_gracefully_hands_over_its_partition_and_rejoins_the_isr_after_a_restart() {
    TIDEMARK.createTopic("stopped", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "stopped")) {
      InProcessNodes.await(numbers.write(10));
      int leader = TIDEMARK.leader("stopped", 0);

      TIDEMARK.stop(leader);
      int successor = TIDEMARK.awaitOtherLeader("stopped", 0, leader);
      awaitControlledShutdownOf(leader, Node.of(TIDEMARK.node(successor)));
      InProcessNodes.await(numbers.write(10));

      TIDEMARK.restart(leader);
      TIDEMARK.awaitInSync("stopped");
      numbers.assertAllStored();
    }
  }

  /**
   * Waits until another node's metadata shows that the broker has requested a controlled shutdown.
   * The controller records this together with the handover, and never after a crash.
   */
  private static void awaitControlledShutdownOf(int brokerId, Node other) {
    Awaitility.await("the controlled shutdown of node " + brokerId)
        .atMost(Duration.ofMinutes(1))
        .until(() -> other.broker().image().brokers().get(brokerId).shuttingDown());
  }
}
