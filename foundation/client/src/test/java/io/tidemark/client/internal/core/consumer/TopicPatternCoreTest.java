package io.tidemark.client.internal.core.consumer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicPatternCoreTest {
  private final TopicPatternCore core = new TopicPatternCore("__.*|orders-.*", "orders-dead");

  @Test
  void only_whole_names_match_and_never_internal_topics_or_the_dead_letter_topic() {
    var names =
        List.of(
            "orders-eu",
            "old-orders-eu",
            "orders-dead",
            "__consumer_offsets",
            "__transaction_state",
            "__machines.locks",
            "__journal");

    assertThat(core.handleTopicsListed(names, 0)).containsExactly("orders-eu");
  }

  @Test
  void a_topic_is_subscribed_from_its_successful_check_until_it_is_no_longer_listed() {
    core.handleTopicsListed(List.of("orders-eu"), 0);
    assertThat(core.topics()).isEmpty();

    core.handleReadable("orders-eu");
    assertThat(core.handleTopicsListed(List.of("orders-eu"), 1)).isEmpty();
    assertThat(core.topics()).containsExactly("orders-eu");

    core.handleTopicsListed(List.of(), 2);
    assertThat(core.topics()).isEmpty();
  }

  @Test
  void a_denied_topic_is_checked_less_and_less_often_but_at_least_once_a_minute() {
    List<Integer> checkedAt = new ArrayList<>();
    for (int second = 0; second < 200; second++) {
      for (String topic : core.handleTopicsListed(List.of("orders-eu"), SECONDS.toNanos(second))) {
        core.handleDenied(topic, SECONDS.toNanos(second));
        checkedAt.add(second);
      }
    }

    assertThat(checkedAt).containsExactly(0, 1, 3, 7, 15, 31, 63, 123, 183);
    assertThat(core.topics()).isEmpty();
  }
}
