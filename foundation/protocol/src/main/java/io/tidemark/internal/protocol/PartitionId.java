package io.tidemark.internal.protocol;

import java.util.UUID;

/**
 * Identifies a partition by its topic's unique ID, rather than the topic's name, and its number.
 *
 * @param topicId the topic's ID. A topic that is deleted and created again gets a new ID, so that
 *     it never uses the old topic's data
 * @param partition the partition's number, from 0
 */
public record PartitionId(UUID topicId, int partition) implements Comparable<PartitionId> {
  public PartitionId {
    if (topicId == null || partition < 0) {
      throw new IllegalArgumentException(
          "invalid partition: topic id " + topicId + ", number " + partition);
    }
  }

  /** The log of the controller quorum. */
  public static final PartitionId METADATA = new PartitionId(new UUID(0, 1), 0);

  /**
   * Orders by topic ID and then partition. Without an order, hash maps would take quadratic time if
   * a hostile client sent IDs with colliding hash codes.
   */
  @Override
  public int compareTo(PartitionId other) {
    int byTopic = topicId.compareTo(other.topicId);
    return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
  }

  /** Names this partition in a message, for example "partition 0 of topic 'orders'". */
  public String describe(String topicName) {
    return "partition %s of topic '%s'".formatted(partition, topicName);
  }

  @Override
  public String toString() {
    return topicId + "-" + partition;
  }
}
