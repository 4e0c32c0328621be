package io.tidemark.internal.kafka.common;

import io.tidemark.internal.metadata.MetadataImage;
import java.util.Map;

/**
 * The defaults for topics that Kafka's clients create.
 *
 * @param automatic whether a topic is created when a client asks for it
 * @param configs this node's defaults for the settings of topics
 */
public record NewTopicDefaults(
    boolean automatic, int partitions, int replicationFactor, Map<String, String> configs) {

  /** The replication factor, but at most the number of brokers. */
  public int replicas(MetadataImage image) {
    return Math.min(replicationFactor, Math.max(1, image.activeBrokers().size()));
  }
}
