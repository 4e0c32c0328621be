package io.tidemark.client;

import java.util.Map;
import java.util.Set;

/** The topics or partitions that a consumer reads; create one with {@link Subscriptions}. */
public sealed interface Subscription {

  /**
   * Subscribes to topics whose partitions the consumer group distributes among its members.
   *
   * @param topics the names of one or more topics
   */
  record Topics(Set<String> topics) implements Subscription {
    /**
     * Copies the names.
     *
     * @throws IllegalArgumentException if the set is empty
     */
    public Topics {
      topics = Set.copyOf(topics);
      if (topics.isEmpty()) {
        throw new IllegalArgumentException("no topic to subscribe to; give at least one");
      }
    }
  }

  /**
   * Reads a fixed set of partitions, regardless of what other consumers read.
   *
   * @param partitions one or more partitions, each with the position at which to start
   */
  record Assignment(Map<TopicPartition, StartPosition> partitions) implements Subscription {
    /**
     * Copies the partitions.
     *
     * @throws IllegalArgumentException if the map is empty
     */
    public Assignment {
      partitions = Map.copyOf(partitions);
      if (partitions.isEmpty()) {
        throw new IllegalArgumentException("no partition to read; give at least one");
      }
    }
  }
}
