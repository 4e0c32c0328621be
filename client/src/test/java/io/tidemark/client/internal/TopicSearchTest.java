package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class TopicSearchTest {
  private static final long SECOND = 1_000_000_000;

  private final TopicSearch search = new TopicSearch(List.of("orders"));

  @Test
  void a_missing_topic_is_asked_for_and_complained_of_once() {
    assertEquals(List.of("orders"), search.due(0));
    search.described("orders", false, 0);
    assertTrue(search.due(SECOND / 2).isEmpty());
    assertTrue(search.errorsToReport(4 * SECOND).isEmpty());

    assertEquals(
        List.of("topic 'orders': this topic does not exist; create it, or check the name"),
        search.errorsToReport(5 * SECOND));
    assertTrue(search.errorsToReport(6 * SECOND).isEmpty());
    assertEquals(List.of("orders"), search.due(6 * SECOND));
  }

  @Test
  void one_that_was_found_is_asked_for_no_more() {
    search.described("orders", true, 0);

    assertTrue(search.due(SECOND).isEmpty());
    assertTrue(search.errorsToReport(9 * SECOND).isEmpty());
  }

  @Test
  void one_that_does_not_exist_is_given_up_after_half_a_minute() {
    search.described("orders", false, SECOND);
    search.described("orders", false, 20 * SECOND);

    assertTrue(search.timeoutError(30 * SECOND).isEmpty());
    assertEquals("orders", search.timeoutError(31 * SECOND).orElseThrow());
  }

  @Test
  void one_of_which_no_broker_has_told_is_not_given_up() {
    assertTrue(search.timeoutError(3_600 * SECOND).isEmpty());
  }

  @Test
  void silence_is_told_as_silence() {
    assertTrue(search.errorsToReport(5 * SECOND).get(0).contains("no broker answers"));
  }
}
