package io.tidemark.internal.text;

import static io.tidemark.internal.text.LogThrottle.INTERVAL_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  private static final Optional<String> LOGGED = Optional.of("");
  private static final Optional<String> OMITTED = Optional.empty();

  private final LogThrottle throttle = new LogThrottle();

  @Test
  void a_lasting_condition_is_logged_once_and_then_summarized_every_minute() {
    assertEquals(LOGGED, throttle.record("disk", 0));
    assertEquals(OMITTED, throttle.record("disk", 1));
    assertEquals(OMITTED, throttle.record("disk", INTERVAL_NANOS - 1));

    assertEquals(
        Optional.of(" (2 more like this in the last 60 s were not logged)"),
        throttle.record("disk", INTERVAL_NANOS));
    assertEquals(LOGGED, throttle.record("disk", 2 * INTERVAL_NANOS));
  }

  @Test
  void different_conditions_are_throttled_independently() {
    throttle.record("disk", 0);

    assertEquals(LOGGED, throttle.record("network", 1));
  }

  @Test
  void transient_conditions_evict_each_other_from_the_throttle_but_not_a_recurring_condition() {
    throttle.record("lasting", 0);
    for (int i = 0; i < LogThrottle.MAX_CONDITIONS; i++) {
      throttle.record("passing " + i, 0);
      assertEquals(OMITTED, throttle.record("lasting", 0));
    }

    assertEquals(LOGGED, throttle.record("passing 0", 0));
  }
}
