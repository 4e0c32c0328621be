package io.tidemark.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class TopicDiscoveryTest {
  private static final long SECOND = 1_000_000_000;

  private final TopicDiscovery search = new TopicDiscovery(List.of("orders"));

  @Test
  void a_missing_topic_is_looked_up_and_causes_one_warning() {
    assertEquals(List.of("orders"), search.pollTopicsToLookUp(0));
    search.handleMetadata("orders", false, 0);
    assertTrue(search.pollTopicsToLookUp(SECOND / 2).isEmpty());
    assertTrue(search.pollWarnings(4 * SECOND).isEmpty());

    assertEquals(
        List.of("topic 'orders': this topic does not exist; create it, or check the name"),
        search.pollWarnings(5 * SECOND));
    assertTrue(search.pollWarnings(6 * SECOND).isEmpty());
    assertEquals(List.of("orders"), search.pollTopicsToLookUp(6 * SECOND));
  }

  @Test
  void a_found_topic_is_not_looked_up_again() {
    search.handleMetadata("orders", true, 0);

    assertTrue(search.pollTopicsToLookUp(SECOND).isEmpty());
    assertTrue(search.pollWarnings(9 * SECOND).isEmpty());
  }

  @Test
  void the_search_for_a_nonexistent_topic_fails_after_30_seconds() {
    search.handleMetadata("orders", false, SECOND);
    search.handleMetadata("orders", false, 20 * SECOND);

    assertTrue(search.pollTimedOutTopic(30 * SECOND).isEmpty());
    assertEquals("orders", search.pollTimedOutTopic(31 * SECOND).orElseThrow());
  }

  @Test
  void the_search_continues_while_no_broker_has_responded() {
    assertTrue(search.pollTimedOutTopic(3_600 * SECOND).isEmpty());
  }

  @Test
  void the_warning_says_when_no_broker_responds() {
    assertThat(search.pollWarnings(5 * SECOND).get(0)).contains("no broker answers");
  }
}
