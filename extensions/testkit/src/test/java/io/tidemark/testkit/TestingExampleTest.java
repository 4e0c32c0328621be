package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The examples of docs/testing.md, and what it says about the default transport. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class TestingExampleTest {

  // docs: single
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  @Test
  void an_order_is_taken_although_the_leader_has_died() throws Exception {
    TIDEMARK.createTopic("orders", 1);
    Producer<String, String> orders =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));

    TIDEMARK.kill(TIDEMARK.leader("orders", 0));
    RecordMetadata written =
        orders
            .send(new ProducerRecord<>("orders", "customer-7", "tea"))
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);

    assertEquals(0, written.offset());
  }

  // docs: end

  /** Runs first, because the example leaves a node dead. */
  @Test
  @Order(1)
  void by_default_the_followers_and_the_client_have_data_connections_to_the_leader() {
    TIDEMARK.createTopic("replicated", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "replicated")) {
      InProcessNodes.await(numbers.write(1));
    }
    int leader = TIDEMARK.leader("replicated", 0);

    awaitConnection(TIDEMARK.system(), leader);
    TIDEMARK.ids().stream()
        .filter(id -> id != leader)
        .forEach(follower -> awaitConnection(TIDEMARK.node(follower), leader));
  }

  private static void awaitConnection(ActorSystem<?> from, int node) {
    ConditionPoller.pollUntil(
        "a connection from " + from.address() + " to node " + node,
        () -> PeerConnections.get(from).isConnectedTo(TIDEMARK.remotingAddresses().get(node - 1)),
        connected -> connected);
  }

  @Test
  void without_network_faults_disconnect_and_isolate_are_rejected_and_heal_is_harmless() {
    String cut =
        assertThrows(IllegalStateException.class, () -> TIDEMARK.disconnect(1, 2)).getMessage();
    String isolate =
        assertThrows(IllegalStateException.class, () -> TIDEMARK.isolate(3)).getMessage();

    assertTrue(cut.startsWith("Cannot disconnect nodes 1 and 2"), cut);
    assertTrue(isolate.startsWith("Cannot isolate node 3"), isolate);
    assertTrue(cut.contains("threeNodes().withNetworkFaults()"), cut);
    TIDEMARK.heal();
  }
}
