package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.remote.artery.compress.CompressionProtocol;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Artery begins to compress headers after a minute, which most tests do not last. Here it begins at
 * once. The data connections are disabled, so that Artery also carries all records.
 */
@Tag("long")
class HeaderCompressionTest {
  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 3;
  private static final String LARGEST_VALUE = "x".repeat(1 << 20);

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withNetworkFaults()
          .withSettings(
              """
              tidemark.data-connections = off
              akka.remote.artery.advanced {
                # As in an application, instead of the test kit's 2 MiB.
                maximum-frame-size = 1088 KiB
                compression.actor-refs.advertisement-interval = 500 ms
                compression.manifests.advertisement-interval = 500 ms
              }
              """);

  @Test
  void a_node_that_crashes_and_restarts_on_the_same_address_replicates_again() throws Exception {
    TIDEMARK.createTopic(TOPIC, PARTITIONS);
    writeToAllPartitions();
    int crashing = TIDEMARK.leader(TOPIC, 0);
    int peer = crashing % 3 + 1;
    awaitCompressionTables(crashing, peer);

    // Otherwise the terminating actor system would tell its peers to discard its tables.
    TIDEMARK.isolate(crashing);
    TIDEMARK.kill(crashing);
    TIDEMARK.heal();
    writeToAllPartitions();
    TIDEMARK.restart(crashing);
    TIDEMARK.awaitInSync(TOPIC);
    awaitCompressionTables(crashing, peer);
    // Now no write can be committed without the restarted node.
    TIDEMARK.stop(peer % 3 + 1);
    writeToAllPartitions();

    assertThat(TIDEMARK.read(TOPIC, Deserializer.string(), IsolationLevel.READ_UNCOMMITTED))
        .map(LARGEST_VALUE::equals)
        .hasSize(3 * PARTITIONS)
        .containsOnly(true);
  }

  private static void writeToAllPartitions() {
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    for (int partition = 0; partition < PARTITIONS; partition++) {
      InProcessNodes.await(
          producer.send(new ProducerRecord<>(TOPIC, partition, "key", LARGEST_VALUE)));
    }
    InProcessNodes.await(producer.close());
  }

  /** Waits until one node has received both kinds of table from the other's current process. */
  private static void awaitCompressionTables(int from, int to) throws ClassNotFoundException {
    String process = "#" + Cluster.get(TIDEMARK.node(from)).selfUniqueAddress().longUid();
    for (String kind : List.of("ActorRef", "ClassManifest")) {
      // Java cannot name a class inside two Scala objects.
      Class<?> received =
          Class.forName(
              CompressionProtocol.class.getName() + "$Events$Received" + kind + "CompressionTable");
      TestProbe<Object> events = TestProbe.create(TIDEMARK.node(to));
      TIDEMARK
          .node(to)
          .classicSystem()
          .eventStream()
          .subscribe(Adapter.toClassic(events.ref()), received);
      events.fishForMessage(
          Duration.ofMinutes(1),
          event ->
              event.toString().contains(process)
                  ? FishingOutcomes.complete()
                  : FishingOutcomes.continueAndIgnore());
      events.stop();
    }
  }
}
