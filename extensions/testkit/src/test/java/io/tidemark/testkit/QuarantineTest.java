package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Node 3 is cut off, and Artery's quarantine outlasts the network partition. The tests cause the
 * quarantine by removing members, because Artery would otherwise wait for six hours.
 */
@Tag("long")
class QuarantineTest {
  private final TidemarkTestKit kit = TidemarkTestKit.threeNodes().withNetworkFaults();

  @BeforeEach
  void isolateNode3() {
    kit.start();
    awaitCondition(() -> List.of(1, 2, 3).stream().allMatch(id -> memberCount(id) == 3));
    kit.isolate(3);
  }

  @AfterEach
  void stop() {
    kit.close();
  }

  @Test
  void a_node_that_the_others_have_quarantined_serves_again_without_a_restart() {
    remove(1, List.of(3));

    assertAllServeAfterHealing();
  }

  @Test
  void all_nodes_serve_again_although_the_quarantine_is_mutual() {
    remove(1, List.of(3));
    remove(3, List.of(1, 2));

    assertAllServeAfterHealing();
  }

  private void remove(int operatorsNode, List<Integer> members) {
    for (int member : members) {
      Address address = kit.node(member).address();
      Cluster.get(kit.node(operatorsNode)).down(address);
    }
    // Artery itself notifies a removed member only during the first five seconds.
    await()
        .during(Duration.ofSeconds(6))
        .atMost(Duration.ofSeconds(90))
        .until(() -> memberCount(operatorsNode) == 3 - members.size());
  }

  private void assertAllServeAfterHealing() {
    ActorSystem<Void> quarantined = kit.node(3);

    kit.heal();

    List.of(1, 2, 3).forEach(kit::awaitReady);
    kit.createTopic("orders", 3);
    kit.awaitInSync("orders");
    assertThat(kit.node(3)).isSameAs(quarantined);
  }

  private int memberCount(int id) {
    return Cluster.get(kit.node(id)).state().members().size();
  }

  private static void awaitCondition(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(90)).until(condition);
  }
}
