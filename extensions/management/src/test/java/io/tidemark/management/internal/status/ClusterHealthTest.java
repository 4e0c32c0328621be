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

  private static MetadataImage image(int leader, Integer... isr) {
    PartitionState state =
        new PartitionState(List.of(1, 2, 3), List.of(isr), List.of(), leader, 0, 0, false);
    return MetadataImage.EMPTY
        .apply(
            0, new TopicCreated("orders", PARTITION.topicId(), Map.of("min-insync-replicas", "2")))
        .apply(1, new PartitionChanged(PARTITION, state));
  }

  @Test
  void partitions_are_counted_by_kind_of_problem() {
    assertEquals(new ClusterHealth(0, 0, 1, 0, 0, 0), ClusterHealth.of(image(1, 1, 2, 3)));
    assertEquals(new ClusterHealth(0, 0, 1, 0, 1, 0), ClusterHealth.of(image(1, 1, 2)));
    assertEquals(new ClusterHealth(0, 0, 1, 0, 1, 1), ClusterHealth.of(image(1, 1)));
    assertEquals(new ClusterHealth(0, 0, 1, 1, 1, 1), ClusterHealth.of(image(-1)));
  }

  @Test
  void a_broker_is_in_sync_only_if_all_its_replicas_are_in_the_isr() {
    assertTrue(NodeReadiness.isInSync(3, image(1, 1, 2, 3)));
    assertFalse(NodeReadiness.isInSync(3, image(1, 1, 2)));
    assertTrue(NodeReadiness.isInSync(4, image(1, 1, 2)));
  }

  @Test
  void health_filtered_by_leader_counts_only_the_partitions_of_that_leader() {
    assertEquals(1, ClusterHealth.of(image(1, 1, 2), leader -> leader == 1).underReplicated());
    assertEquals(
        new ClusterHealth(0, 0, 0, 0, 0, 0),
        ClusterHealth.of(image(1, 1, 2), leader -> leader == 2));
  }
}
