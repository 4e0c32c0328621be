package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.TransactionResult;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.node.NodeReadiness;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.MachineRef;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Adds the services to a running cluster, removes them by a rollback, and adds them again. The
 * nodes share one class path, so a setting stands in for the missing dependency.
 */
@Tag("long")
class AddingServicesTest {
  private static final Map<TopicPartition, Long> OFFSETS =
      Map.of(new TopicPartition("orders", 0), 0L);

  private final Set<Integer> nodesWithServices = ConcurrentHashMap.newKeySet();
  private final Map<Integer, MachineRef<Long>> counters = new ConcurrentHashMap<>();
  private final List<String> wrongLeaders = new CopyOnWriteArrayList<>();

  @RegisterExtension
  final TidemarkTestKit tidemark =
      TidemarkTestKit.threeNodes()
          .withSettings(
              id -> nodesWithServices.contains(id) ? "" : "tidemark.modules.services=\"\"")
          .onStart(
              (id, system) -> {
                Node.of(system).addObserver(this::recordWrongLeaders);
                if (nodesWithServices.contains(id)) {
                  counters.put(id, Counter.start(system));
                }
              });

  @Test
  void groups_and_state_machines_work_from_the_first_node_on_and_survive_a_rollback() {
    tidemark.createTopic("orders", 3);
    assertGroupsNameTheDependency();

    deploy(1, /* hasServices= */ true);
    assertThat(count(1)).isEqualTo(1);
    await(tidemark.client().admin().setGroupOffsets("billing", OFFSETS));

    // Node 3 is forgotten, and the only other leader crashes.
    deploy(2, /* hasServices= */ true);
    tidemark.kill(1);
    assertThat(count(2)).isEqualTo(2);
    assertThat(await(tidemark.client().admin().listGroups())).containsKey("billing");
    restartAndCatchUp(1);
    assertThat(writeTransaction("refused")).asString().contains("node 3", "tidemark-services");

    deploy(3, /* hasServices= */ true);
    assertThat(writeTransaction("accepted")).isEqualTo(new TransactionResult.Committed());

    tidemark.ids().forEach(id -> deploy(id, /* hasServices= */ false));
    assertGroupsNameTheDependency();
    assertThat(tidemark.read("orders", Deserializer.string(), IsolationLevel.READ_COMMITTED))
        .containsExactly("accepted", "accepted", "accepted");

    deploy(2, /* hasServices= */ true);
    assertThat(count(2)).isEqualTo(3);
    assertThat(await(tidemark.client().admin().listGroups())).containsKey("billing");
    assertThat(wrongLeaders).isEmpty();
  }

  private void deploy(int id, boolean hasServices) {
    tidemark.stop(id);
    if (hasServices) {
      nodesWithServices.add(id);
    } else {
      nodesWithServices.remove(id);
    }
    restartAndCatchUp(id);
  }

  /** Waits for the condition of {@code /ready}, as a rolling deployment does. */
  private void restartAndCatchUp(int id) {
    tidemark.restart(id);
    tidemark.awaitReady(id);
    NodeReadiness readiness = Node.of(tidemark.node(id)).readiness();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(readiness.reasonNotReady()).isEmpty());
  }

  private long count(int node) {
    return await(counters.get(node).ask(new Counter.Add()));
  }

  /** Writes a record to each partition, of which node 3 leads at least one. */
  private TransactionResult writeTransaction(String value) {
    tidemark.awaitInSync("orders");
    for (int partition = 0; partition < 3; partition++) {
      await(tidemark.client().admin().electPreferredLeader("orders", partition));
    }
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(tidemark.client(), Serializer.string(), Serializer.string())
                .withTransactionalId("bank"));
    TransactionResult result =
        await(
            producer.transact(
                transaction -> {
                  for (int partition = 0; partition < 3; partition++) {
                    transaction.send(new ProducerRecord<>("orders", partition, "key", value));
                  }
                }));
    await(producer.close());
    return result;
  }

  private void assertGroupsNameTheDependency() {
    assertThatThrownBy(() -> await(tidemark.client().admin().setGroupOffsets("billing", OFFSETS)))
        .hasMessageContainingAll("SERVICES_MISSING", "tidemark-services");
  }

  private void recordWrongLeaders(MetadataImage image) {
    image
        .partitions()
        .forEach(
            (partition, state) -> {
              if (TopicName.isInternal(image.topicNameOf(partition))
                  && image.nodes().stateOf(state.leader()).withoutServices()) {
                wrongLeaders.add(image.nameOf(partition) + " on node " + state.leader());
              }
            });
  }
}
