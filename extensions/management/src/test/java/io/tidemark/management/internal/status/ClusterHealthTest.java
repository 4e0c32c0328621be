package io.tidemark.management.internal.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.node.NodeReadiness;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterHealthTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  private static final MetadataImage ALL_IN_SYNC = image(/* leader= */ 1, List.of(1, 2, 3));
  private static final MetadataImage NODE_3_OUT_OF_SYNC = image(/* leader= */ 1, List.of(1, 2));
  private static final MetadataImage ONLY_LEADER_IN_SYNC = image(/* leader= */ 1, List.of(1));
  private static final MetadataImage LEADERLESS = image(/* leader= */ -1, List.of());

  private static ClusterHealth onePartition(int offline, int underReplicated, int underMinIsr) {
    return new ClusterHealth(
        /* brokers= */ 0,
        /* fenced= */ 0,
        /* partitions= */ 1,
        offline,
        underReplicated,
        underMinIsr);
  }

  private static MetadataImage image(int leader, List<Integer> isr) {
    PartitionState state =
        new PartitionState(
            List.of(1, 2, 3),
            isr,
            /* elr= */ List.of(),
            leader,
            /* leaderEpoch= */ 0,
            /* partitionEpoch= */ 0,
            /* recovering= */ false);
    return MetadataImage.EMPTY
        .apply(
            0, new TopicCreated("orders", PARTITION.topicId(), Map.of("min-insync-replicas", "2")))
        .apply(1, new PartitionChanged(PARTITION, state));
  }

  @Test
  void partitions_are_counted_by_kind_of_problem() {
    assertEquals(
        onePartition(/* offline= */ 0, /* underReplicated= */ 0, /* underMinIsr= */ 0),
        ClusterHealth.of(ALL_IN_SYNC));
    assertEquals(
        onePartition(/* offline= */ 0, /* underReplicated= */ 1, /* underMinIsr= */ 0),
        ClusterHealth.of(NODE_3_OUT_OF_SYNC));
    assertEquals(
        onePartition(/* offline= */ 0, /* underReplicated= */ 1, /* underMinIsr= */ 1),
        ClusterHealth.of(ONLY_LEADER_IN_SYNC));
    assertEquals(
        onePartition(/* offline= */ 1, /* underReplicated= */ 1, /* underMinIsr= */ 1),
        ClusterHealth.of(LEADERLESS));
  }

  @Test
  void a_broker_is_in_sync_only_if_all_its_replicas_are_in_the_isr() {
    assertTrue(NodeReadiness.isInSync(3, ALL_IN_SYNC));
    assertFalse(NodeReadiness.isInSync(3, NODE_3_OUT_OF_SYNC));
    assertTrue(NodeReadiness.isInSync(4, NODE_3_OUT_OF_SYNC));
  }

  @Test
  void health_filtered_by_leader_counts_only_the_partitions_of_that_leader() {
    assertEquals(1, ClusterHealth.of(NODE_3_OUT_OF_SYNC, leader -> leader == 1).underReplicated());
    assertEquals(
        new ClusterHealth(
            /* brokers= */ 0,
            /* fenced= */ 0,
            /* partitions= */ 0,
            /* offline= */ 0,
            /* underReplicated= */ 0,
            /* underMinIsr= */ 0),
        ClusterHealth.of(NODE_3_OUT_OF_SYNC, leader -> leader == 2));
  }
}
