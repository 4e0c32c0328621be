package io.tidemark.client.internal.producer;

import static io.tidemark.internal.protocol.metadata.PartitionState.NO_LEADER;

import io.tidemark.client.internal.core.producer.BufferShares.Destination;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tells to which partition and leader a record of one topic will go. When the producer's buffer is
 * nearly full, the application's threads need this before the topic's actor has seen the record.
 * This class is thread-safe.
 */
public final class TopicDestinations {
  /**
   * The leaders of a topic.
   *
   * @param ofAnyPartition the leader of the records that may go to any partition
   */
  private record Leaders(List<Integer> byPartition, int ofAnyPartition) {}

  private final String topic;

  /** Null until a broker has answered the topic's first lookup. */
  private volatile @Nullable Leaders leaders;

  public TopicDestinations(String topic) {
    this.topic = topic;
  }

  /** Takes the topic's current partitions, of which a missing topic has none. */
  public void updatePartitions(List<PartitionState> partitions) {
    int[] distinct =
        partitions.stream()
            .flatMapToInt(it -> IntStream.of(it.leader()))
            .filter(leader -> leader != NO_LEADER)
            .distinct()
            .limit(2)
            .toArray();
    int ofAnyPartition =
        switch (distinct.length) {
          case 0 -> NO_LEADER;
          case 1 -> distinct[0];
          default -> Destination.SEVERAL_LEADERS;
        };
    leaders = new Leaders(partitions.stream().map(PartitionState::leader).toList(), ofAnyPartition);
  }

  /**
   * Returns a record's destination.
   *
   * @param canWait whether the sender can wait for the topic's first lookup, as a stream does
   */
  public Destination destinationOf(OutgoingRecord record, boolean canWait) {
    Leaders known = leaders;
    if (known == null || known.byPartition().isEmpty()) {
      int leader = known != null || canWait ? NO_LEADER : Destination.FIRST_LOOKUP;
      return new Destination(topic, Destination.ANY_PARTITION, leader);
    }
    int count = known.byPartition().size();
    int partition = Partitioner.requiredPartitionOf(record, count);
    if (partition >= count) {
      return new Destination(topic, Destination.MISSING_PARTITION, NO_LEADER);
    }
    return partition < 0
        ? new Destination(topic, Destination.ANY_PARTITION, known.ofAnyPartition())
        : new Destination(topic, partition, known.byPartition().get(partition));
  }
}
