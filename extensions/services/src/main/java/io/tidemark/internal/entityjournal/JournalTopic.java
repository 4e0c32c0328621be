package io.tidemark.internal.entityjournal;

import io.tidemark.internal.protocol.TopicName;

/**
 * Identifies a replicated journal by its topic, and maps entities to partitions. Each partition
 * holds a contiguous range of Akka Persistence's 1,024 slices, so a query by slices reads only some
 * of the partitions.
 *
 * @param partitions from 1 to 16. Only with a power of two do the partitions' boundaries align with
 *     Akka's slice ranges
 */
public record JournalTopic(String topic, int partitions) {
  public static final int MAX_PARTITIONS = 16;
  public static final JournalTopic DEFAULT = new JournalTopic(TopicName.JOURNAL, MAX_PARTITIONS);

  public int partitionOf(int slice) {
    return slice * partitions / StreamId.SLICES;
  }

  public int partitionOf(StreamId id) {
    return partitionOf(id.slice());
  }
}
