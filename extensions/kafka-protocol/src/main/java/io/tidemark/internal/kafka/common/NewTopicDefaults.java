package io.tidemark.internal.kafka.common;

import io.tidemark.internal.metadata.MetadataImage;
import java.util.Map;

/**
 * The partition count, replication factor and configuration that a topic gets if a Kafka client
 * creates it without specifying them.
 *
 * @param autoCreate whether a missing topic is created when a client requests its metadata, as with
 *     Kafka's {@code auto.create.topics.enable}
 * @param configs the topic settings from this node's {@code tidemark.topic-defaults}
 */
public record NewTopicDefaults(
    boolean autoCreate, int partitions, int replicationFactor, Map<String, String> configs) {

  /** Returns the default replication factor, capped at the number of active brokers. */
  public int effectiveReplicationFactor(MetadataImage image) {
    return Math.min(replicationFactor, Math.max(1, image.activeBrokers().size()));
  }
}
