package io.tidemark.client;

import java.util.Comparator;
import java.util.Objects;

/**
 * A partition, identified by its topic's name.
 *
 * @param partition the partition's number, from 0
 */
public record TopicPartition(String topic, int partition) {
  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition);

  public TopicPartition {
    Objects.requireNonNull(topic, "topic");
  }

  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
