package io.tidemark.client;

import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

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
   * Subscribes to the topics whose names match a pattern, as {@link Subscriptions#topicPattern}
   * describes.
   *
   * @param pattern a regular expression in the syntax of {@link Pattern}
   */
  record TopicPattern(String pattern) implements Subscription {
    /**
     * Checks the pattern.
     *
     * @throws IllegalArgumentException if the pattern is empty or no regular expression
     */
    public TopicPattern {
      if (Pattern.compile(pattern).pattern().isEmpty()) {
        throw new IllegalArgumentException("the pattern of topic names is empty; .* matches all");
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
