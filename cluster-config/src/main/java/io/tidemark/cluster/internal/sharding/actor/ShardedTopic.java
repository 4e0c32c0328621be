package io.tidemark.cluster.internal.sharding.actor;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.sharding.PartitionNodes;
import io.tidemark.cluster.internal.sharding.ShardIds;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.TopicName;
import java.util.Collection;

/**
 * A topic whose partitions are shards, as this cluster member knows it. The member may run no
 * Tidemark node, for example if it only sends messages. It then knows nothing about the topic, and
 * this class must not start a node for it.
 *
 * @param declaredPartitions the number of partitions that the application has declared
 */
public record ShardedTopic(ActorSystem<?> system, String name, int declaredPartitions) {
  public ShardedTopic {
    String error = TopicName.validationErrorOf(name);
    if (error != null) {
      throw new IllegalArgumentException(error);
    }
    if (declaredPartitions < 1) {
      throw new IllegalArgumentException(
          "The topic '%s' needs at least 1 partition to be sharded, but %s were given"
              .formatted(name, declaredPartitions));
    }
  }

  /** Returns the topic's current partition count, or the declared count if the topic is unknown. */
  public int currentPartitions() {
    TopicImage topic = image().topicsByName().get(name);
    // A topic enters the metadata before its partitions do.
    return topic == null || topic.partitions() == 0 ? declaredPartitions : topic.partitions();
  }

  /**
   * Returns the partition count with which producers distribute the keys.
   *
   * @throws IllegalStateException if this member cannot know whether partitions have been added
   */
  public int requireCurrentPartitions() {
    if (!hasNode() || !Node.of(system).status().isRegistered()) {
      throw new IllegalStateException(
          ("This member cannot tell a key's partition, because it does not know how many partitions"
                  + " the topic '%s' has now. %s")
              .formatted(
                  name,
                  hasNode()
                      ? "Wait for Tidemark.whenReady first"
                      : "Run a Tidemark node on it, which may have tidemark.broker.storage = off"));
    }
    return currentPartitions();
  }

  /** Returns the entity ID of a partition's actor. */
  public String entityIdOf(int partition) {
    if (partition < 0) {
      throw new IllegalArgumentException(
          "The topic '%s' has no partition %s, because partitions are numbered from 0"
              .formatted(name, partition));
    }
    return ShardIds.PER_PARTITION.of(partition);
  }

  PartitionNodes nodesOf(int partition) {
    return PartitionNodes.of(image(), name, partition);
  }

  boolean hasNode() {
    return Node.isStarted(system);
  }

  /** Returns whether this member's node is in contact with the controller. */
  boolean isMetadataCurrent() {
    return hasNode() && Node.of(system).status().isReady();
  }

  Collection<RegisteredBroker> brokers() {
    return image().brokers().values();
  }

  private MetadataImage image() {
    return hasNode() ? Node.of(system).broker().image() : MetadataImage.EMPTY;
  }
}
