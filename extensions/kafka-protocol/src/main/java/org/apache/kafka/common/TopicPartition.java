package org.apache.kafka.common;

import java.io.Serializable;
import java.util.Comparator;

/**
 * Replaces Kafka's class of the same name in this module's shaded copy of {@code kafka-clients}, in
 * order to make it {@link Comparable}.
 *
 * <p>Kafka's request classes use it as a key in hash maps. A malicious client can choose topic
 * names with equal hash codes, and filling a {@code HashMap} with such keys takes quadratic time
 * unless they can be ordered.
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
