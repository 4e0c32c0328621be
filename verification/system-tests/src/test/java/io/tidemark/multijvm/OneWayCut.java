package io.tidemark.multijvm;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.ProducerException;
import io.tidemark.common.Acks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** The network drops a leader's messages to its followers, and then theirs to it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class OneWayCut {
  private static final String TOPIC = "orders";

  private ConductedCluster cluster;
  private Ledger ledger;

  @BeforeAll
  void start() throws Exception {
    cluster = ConductedCluster.withNetworkFaults(CutOffLeader.CUTS);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  @Order(1)
  void a_new_leader_is_elected_when_the_followers_stop_receiving_from_the_leader()
      throws Exception {
    cluster.conduct(
        "the leader's messages arrive again",
        () -> {
          cluster.createTopic(TOPIC, 1);
          ledger = new Ledger(cluster, TOPIC, 0);
          int leader = leader();
          List<Integer> others = ConductedCluster.without(leader);
          Ledger.Writer writer = writer("through the followers", others);
          await(writer.write(300));

          for (int other : others) {
            cluster.blockOneWay(leader, other);
          }
          await(writer.write(300));
          cluster.awaitTopic(
              cluster.clientAt(others),
              TOPIC,
              topic -> others.contains(topic.partitions().get(0).leader()));

          heal();
          assertEquals(600, ledger.size());
        });
  }

  @Test
  @Order(2)
  void a_leader_that_stops_receiving_from_its_followers_acknowledges_nothing() throws Exception {
    cluster.conduct(
        "the followers' messages arrive again",
        () -> {
          int leader = leader();
          List<Integer> others = ConductedCluster.without(leader);
          Ledger.Writer longTimeout = writer("long-timeout", others);
          Ledger.Writer shortTimeout =
              ledger.writer(
                  "impatient", cluster.clientAt(List.of(leader)), Acks.ALL, Duration.ofSeconds(10));
          await(shortTimeout.write(1));

          for (int other : others) {
            cluster.blockOneWay(other, leader);
          }
          CompletableFuture<Void> through = longTimeout.write(300);
          CompletionException failed =
              assertThrows(CompletionException.class, () -> await(shortTimeout.write(1)));
          assertInstanceOf(ProducerException.class, failed.getCause());

          heal();
          await(through);
          assertEquals(901, ledger.size());
        });
  }

  private int leader() {
    return cluster.awaitInSync(TOPIC).partitions().get(0).leader();
  }

  private Ledger.Writer writer(String name, List<Integer> nodes) {
    return ledger.writer(name, cluster.clientAt(nodes));
  }

  /** Nobody does more than to let messages pass, and all three have everything again. */
  private void heal() throws Exception {
    cluster.heal();
    cluster.awaitInSync(TOPIC);
    ledger.assertAllStoredOn(ConductedCluster.IDS);
  }
}
