package io.tidemark.multijvm;

import static io.tidemark.multijvm.ConductedCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The link between two nodes breaks, and both still reach the third, which is the controller. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BrokenLink {
  private static final String TOPIC = "orders";

  private ConductedCluster cluster;

  @BeforeAll
  void start() throws Exception {
    cluster = ConductedCluster.withNetworkFaults(Map.of());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void no_node_stops_and_writes_continue_while_one_link_is_broken() throws Exception {
    cluster.conduct("the link was broken", this::writeWhileLinkIsBroken);
  }

  private void writeWhileLinkIsBroken() throws Exception {
    cluster.createTopic(TOPIC, 1);
    Ledger ledger = new Ledger(cluster, TOPIC, 0);
    Ledger.Writer writer = ledger.writer("client", cluster.client());
    List<Integer> ends =
        ConductedCluster.without(await(cluster.client().describeCluster()).controllerId());

    cluster.blockOneWay(ends.get(0), ends.get(1));
    cluster.blockOneWay(ends.get(1), ends.get(0));
    Awaitility.await()
        .during(CoreNodes.RESOLVER_TIME)
        .atMost(Duration.ofMinutes(3))
        .until(() -> writer.write(10).thenApply(written -> true).join());

    assertEquals(3, await(cluster.client().describeCluster()).unfenced().size());
    cluster.heal();
    cluster.awaitInSync(TOPIC);
    ledger.assertAllStoredOn(ConductedCluster.IDS);
  }
}
