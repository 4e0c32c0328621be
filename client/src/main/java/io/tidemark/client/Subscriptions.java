package io.tidemark.client;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Creates subscriptions for consumers. */
public final class Subscriptions {
  private Subscriptions() {}

  /**
   * Reads the topics together with the group's other members. Each partition starts at the group's
   * committed offset.
   */
  public static Subscription topics(String... topics) {
    return topics(Set.copyOf(List.of(topics)));
  }

  public static Subscription topics(Set<String> topics) {
    return new Subscription.Topics(topics);
  }

  public static Subscription assignmentWithOffset(TopicPartition partition, long offset) {
    return assignmentWithOffset(Map.of(partition, offset));
  }

  /**
   * @param offsets offset of the first record to read, by partition
   */
  public static Subscription assignmentWithOffset(Map<TopicPartition, Long> offsets) {
    return assignment(offsets, offset -> new StartPosition.At(offset, -1));
  }

  /**
   * @param times time of the first record to read, by partition
   */
  public static Subscription assignmentOffsetsForTimes(Map<TopicPartition, Instant> times) {
    return assignment(times, StartPosition.Since::new);
  }

  public static Subscription assignmentFromEarliest(TopicPartition... partitions) {
    return assignment(partitions, new StartPosition.Earliest());
  }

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
