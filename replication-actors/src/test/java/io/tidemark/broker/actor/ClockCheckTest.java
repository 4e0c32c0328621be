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
  void a_clock_that_is_ahead_is_reported_once_with_its_consequences() {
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
  void response_latency_and_a_missing_controller_time_do_not_count_as_clock_skew() {
    assertEquals(Optional.empty(), check.compare(NOW, NOW + 2_000));
    assertEquals(Optional.empty(), check.compare(0, NOW));
  }
}
