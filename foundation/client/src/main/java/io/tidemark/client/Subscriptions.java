package io.tidemark.client;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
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

  /** Reads one partition, starting with the record at the given offset. */
  public static Subscription assignmentWithOffset(TopicPartition partition, long offset) {
    return assignmentWithOffset(Map.of(partition, offset));
  }

  /** Reads the given partitions, each starting with the record at its offset. */
  public static Subscription assignmentWithOffset(Map<TopicPartition, Long> offsets) {
    return assignment(offsets, offset -> new StartPosition.At(offset, -1));
  }

  /**
   * Reads the given partitions, each from the first record at or after its time, or from the end if
   * there is no such record.
   */
  public static Subscription assignmentOffsetsForTimes(Map<TopicPartition, Instant> times) {
    return assignment(times, StartPosition.Since::new);
  }

  /** Reads the given partitions from their oldest available records. */
  public static Subscription assignmentFromEarliest(TopicPartition... partitions) {
    return assignment(partitions, new StartPosition.Earliest());
  }

  /** Reads the given partitions from their current end, skipping the existing records. */
  public static Subscription assignmentFromLatest(TopicPartition... partitions) {
    return assignment(partitions, new StartPosition.Latest());
  }

  private static Subscription assignment(TopicPartition[] partitions, StartPosition start) {
    return new Subscription.Assignment(
        Arrays.stream(partitions).distinct().collect(Collectors.toMap(it -> it, it -> start)));
  }

  private static <T> Subscription assignment(
      Map<TopicPartition, T> partitions, Function<T, StartPosition> start) {
    return new Subscription.Assignment(
        partitions.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> start.apply(it.getValue()))));
  }
}
