package io.tidemark.client;

import java.util.Map;
import java.util.Set;

/** The topics or partitions that a consumer reads; create one with {@link Subscriptions}. */
public sealed interface Subscription {

  /** Topics whose partitions the group distributes among its members. */
  record Topics(Set<String> topics) implements Subscription {
    public Topics {
      topics = Set.copyOf(topics);
      if (topics.isEmpty()) {
        throw new IllegalArgumentException("no topic to subscribe to; give at least one");
      }
    }
  }

  /** Exactly these partitions, even if other consumers read them too. */
  record Assignment(Map<TopicPartition, StartPosition> partitions) implements Subscription {
    public Assignment {
      partitions = Map.copyOf(partitions);
      if (partitions.isEmpty()) {
        throw new IllegalArgumentException("no partition to read; give at least one");
      }
    }
  }
}
