package io.tidemark.internal.backup.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * A cluster of one node, which has a topic of each kind that grows, restores a backup of a larger
 * cluster.
 */
class RestoredTopicGrowthTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);

  RestoredTopicGrowthTest() {
    cluster.addVoters(1);
    cluster.heal();
    var host =
        new StateMachineHosts.Host(
            1, cluster.image.brokers().get(1).incarnation(), DeclaredRetention.NONE);
    succeeds(new ControllerRequest.HostState(topic(TopicName.JOURNAL, 1), host));
    succeeds(new ControllerRequest.HostState(topic(TopicName.LOCKS, 1), host));
    succeeds(
        new ControllerRequest.CreateInternalTopic(TopicName.GROUPS, cluster.newTopicId(), 8, 1));
    succeeds(topic("orders", 0).withWantedReplicas(3));
    succeeds(new ControllerRequest.CreatePartitions("orders", 60, List.of(), false));
  }

  private CreateTopic topic(String name, int replicas) {
    return new CreateTopic(cluster.newTopicId(), name, 1, replicas, Map.of());
  }

  private void succeeds(ControllerRequest request) {
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
  }

  private void start(int... nodes) {
    IntStream.of(nodes).forEach(cluster::start);
    settle();
  }

  /** No time passes: growth does not wait as the balance does. */
  private void settle() {
    for (int round = 0; round < 10; round++) {
      cluster.heal();
      cluster.catchUp();
    }
  }

  private Set<Integer> replicationFactors() {
    return cluster.image.partitions().values().stream()
        .map(it -> it.replicationFactor())
        .collect(Collectors.toSet());
  }

  private List<Integer> replicasOf(String topic) {
    return cluster.state(cluster.image.partitionsOf(topic).get(0)).replicas();
  }

  @Test
  void a_topic_restored_on_a_single_node_regains_its_replication_factor_when_nodes_are_added() {
    ControllerFixture old = ControllerFixture.withBrokers(1, 2, 3);
    PartitionId id = new PartitionId(new UUID(99, 99), 0);
    old.request(new CreateTopic(id.topicId(), "restored", 1, 3, Map.of()));
    BackupManifest cut =
        new BackupManifest(
            new Backup(new UUID(1, 1), 1, 1),
            old.image,
            Map.of(id, new BackupManifest.PartitionRange(null, 0)));
    decide(
        changes -> {
          UUID journal = cluster.image.topicsByName().get(TopicName.JOURNAL).id();
          changes.add(new MetadataRecord.TopicDeleted(journal));
          return new ControllerResponse.Done(ErrorCode.NONE);
        });
    decide(BackupChanges.beginClusterRestore(cut, RestoreState.NONE, RestoreOrigin.NONE));
    decide(BackupChanges.completeEmptinessCheck(cut, true));
    decide(BackupChanges.restoreNextBatch(cut, 1));
    decide(BackupChanges.openTopic(cluster.image.topicsByName().get("restored"), cluster.image));
    assertEquals(List.of(1), replicasOf("restored"));

    start(2, 3);

    assertEquals(Set.of(3), replicationFactors());
  }

  private void decide(MetadataDecision decision) {
    cluster.responses.clear();
    cluster.send(new ControllerInput.LocalDecision(-1, decision));
  }
}
