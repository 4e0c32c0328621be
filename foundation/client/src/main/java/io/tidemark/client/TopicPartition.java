package io.tidemark.client;

import java.util.Comparator;
import java.util.Objects;

/**
 * Identifies a partition. Its string form is, for example, {@code orders-3}.
 *
 * @param topic the topic's name
 * @param partition the partition number, starting at 0
 */
public record TopicPartition(String topic, int partition) {
  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /**
   * Creates the identifier without checking that the partition exists.
   *
   * @throws NullPointerException if the topic is null
   */
  public TopicPartition {
    Objects.requireNonNull(topic, "topic");
  }

  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
