package io.tidemark.broker.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClockCheckTest {
  private static final long NOW = 1_700_000_000_000L;
  private static final long HOUR = 3_600_000;

  private final ClockCheck check = new ClockCheck();

  @Test
  void a_clock_that_is_ahead_is_reported_once_with_what_it_does() {
    String report = check.compare(NOW, NOW + HOUR).orElseThrow();

    assertTrue(report.contains("3600 s ahead of the controller's"), report);
    assertTrue(report.contains("too early"), report);
    assertEquals(Optional.empty(), check.compare(NOW + 500, NOW + HOUR + 900));
  }

  @Test
  void a_clock_that_is_right_again_is_reported_too() {
    check.compare(NOW, NOW - HOUR);

    assertTrue(check.compare(NOW, NOW + 100).orElseThrow().contains("agrees"));
    assertEquals(Optional.empty(), check.compare(NOW, NOW));
  }

  @Test
  void the_time_of_an_answer_and_an_older_controller_s_silence_are_no_difference() {
    assertEquals(Optional.empty(), check.compare(NOW, NOW + 2_000));
    assertEquals(Optional.empty(), check.compare(0, NOW));
  }
}
