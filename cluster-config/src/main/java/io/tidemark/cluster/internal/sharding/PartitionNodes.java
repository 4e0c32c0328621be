package io.tidemark.cluster.internal.sharding;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that store a partition. Each node is named by the {@code host:port} of its actor
 * system.
 *
 * @param leader the partition's leader, or null if it has none
 * @param replicas the nodes of all replicas, with the preferred leader first
 */
public record PartitionNodes(@Nullable String leader, List<String> replicas) {
  /** The nodes of a partition that does not exist, or about which nothing is known. */
  public static final PartitionNodes UNKNOWN = new PartitionNodes(null, List.of());

  /** Looks a partition up in the metadata. */
  public static PartitionNodes of(MetadataImage image, String topicName, int partition) {
    TopicImage topic = image.topicsByName().get(topicName);
    PartitionState state =
        topic == null ? null : image.partition(new PartitionId(topic.id(), partition));
    if (state == null) {
      return UNKNOWN;
    }
    String leader =
        state.leader() == PartitionState.NO_LEADER
            ? null
            : image.requireBroker(state.leader()).address();
    return new PartitionNodes(
        leader, state.replicas().stream().map(id -> image.requireBroker(id).address()).toList());
  }

  boolean isPreferredLeader(String node) {
    return replicas.indexOf(node) == 0;
  }
}
