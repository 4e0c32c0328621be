package io.tidemark.cluster.internal.journal;

import io.tidemark.internal.protocol.TopicName;

/**
 * One replicated journal. It shares no entity with another one.
 *
 * @param partitions a power of two, so that none of Akka's slice ranges needs two partitions partly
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
