package org.apache.kafka.common;

import java.io.Serializable;
import java.util.Comparator;

/**
 * Unlike Kafka's own class, it is comparable. Kafka's requests put it into hash maps, and these
 * take quadratic time for colliding keys that they cannot order.
 */
public record TopicPartition(String topic, int partition)
    implements Comparable<TopicPartition>, Serializable {
  private static final Comparator<TopicPartition> ORDER =
      Comparator.comparingInt(TopicPartition::partition)
          .thenComparing(TopicPartition::topic, Comparator.nullsFirst(Comparator.naturalOrder()));

  @Override
  public int compareTo(TopicPartition other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
