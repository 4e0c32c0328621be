package io.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SubscriptionsTest {
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  @Test
  void an_empty_or_invalid_pattern_is_rejected_at_once() {
    assertThrows(IllegalArgumentException.class, () -> Subscriptions.topicPattern(""));
    assertThrows(IllegalArgumentException.class, () -> Subscriptions.topicPattern("*-orders"));
  }

  @Test
  void a_topic_that_is_named_twice_counts_once() {
    assertEquals(
        new Subscription.Topics(Set.of("orders")), Subscriptions.topics("orders", "orders"));
  }

  @Test
  void a_partition_that_is_named_twice_counts_once() {
    assertEquals(
        new Subscription.Assignment(Map.of(PARTITION, new StartPosition.Earliest())),
        Subscriptions.assignmentFromEarliest(PARTITION, PARTITION));
    assertEquals(
        new Subscription.Assignment(Map.of(PARTITION, new StartPosition.Latest())),
        Subscriptions.assignmentFromLatest(PARTITION, PARTITION));
  }
}
