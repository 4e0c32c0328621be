package io.tidemark.protocol;

import java.util.UUID;

/**
 * A partition of one particular creation of a topic.
 *
 * @param topicId new each time a topic with this name is created, so that old data is never used
 *     for a new topic
 * @param partition the partition's number, from 0
 */
public record PartitionId(UUID topicId, int partition) {

  public PartitionId {
    if (topicId == null || partition < 0) {
      throw new IllegalArgumentException(
          "invalid partition: topic id " + topicId + ", number " + partition);
    }
  }

  /** The log of the controller quorum. */
  public static final PartitionId METADATA = new PartitionId(new UUID(0, 1), 0);

  @Override
  public String toString() {
    return topicId + "-" + partition;
  }
}
