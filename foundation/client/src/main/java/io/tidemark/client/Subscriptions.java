package io.tidemark.client;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Creates the subscriptions that tell a {@link Consumer} what to read. Every method throws {@link
 * IllegalArgumentException} if it is given no topic or partition.
 */
public final class Subscriptions {
  private Subscriptions() {}

  /**
   * Shares the topics' partitions with the other members of the consumer group. Each partition
   * starts at the group's committed offset.
   */
  public static Subscription topics(String... topics) {
    return topics(Set.copyOf(List.of(topics)));
  }

  /** Like {@link #topics(String...)}, for a set of names. */
  public static Subscription topics(Set<String> topics) {
    return new Subscription.Topics(topics);
  }

  /**
   * Like {@link #topics(String...)}, for all topics whose whole name matches a regular expression.
   * A topic that is created later is read from its first record, and a deleted one is dropped.
   * Internal topics, topics that the client may not read, and the consumer's dead-letter topic
   * never match. While no topic matches, the consumer waits.
   *
   * @param pattern in the syntax of {@link java.util.regex.Pattern}
   * @throws IllegalArgumentException if the pattern is empty or no regular expression
   */
  public static Subscription topicPattern(String pattern) {
    return new Subscription.TopicPattern(pattern);
  }

  /**
   * Reads one partition from a position, such as a stored {@link ConsumerRecord#nextPosition}. The
   * stream fails instead of skipping records that follow such a position.
   */
  public static Subscription assignment(TopicPartition partition, StartPosition start) {
    return assignment(Map.of(partition, start));
  }

  /** Like {@link #assignment(TopicPartition, StartPosition)}, for several partitions. */
  public static Subscription assignment(Map<TopicPartition, ? extends StartPosition> starts) {
    return new Subscription.Assignment(Map.copyOf(starts));
  }

  /**
   * Reads the given partitions, each from the first record at or after its time, or from the end if
   * there is no such record.
   */
  public static Subscription assignmentOffsetsForTimes(Map<TopicPartition, Instant> times) {
    return assignment(
        times.entrySet().stream()
            .collect(
                Collectors.toMap(Map.Entry::getKey, it -> new StartPosition.Since(it.getValue()))));
  }

  /** Reads the given partitions from their oldest available records. */
  public static Subscription assignmentFromEarliest(TopicPartition... partitions) {
    return allFrom(partitions, new StartPosition.Earliest());
  }

  /** Reads the given partitions from their current end, skipping the existing records. */
  public static Subscription assignmentFromLatest(TopicPartition... partitions) {
    return allFrom(partitions, new StartPosition.Latest());
  }

  private static Subscription allFrom(TopicPartition[] partitions, StartPosition start) {
    return new Subscription.Assignment(
        Arrays.stream(partitions).distinct().collect(Collectors.toMap(it -> it, it -> start)));
  }
}
