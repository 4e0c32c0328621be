package io.tidemark.internal.standby;

import static io.tidemark.internal.standby.BusyTimeMeter.WINDOW_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class BusyTimeMeterTest {
  private static final long START_NANOS = -5 * WINDOW_NANOS;

  private final BusyTimeMeter meter = new BusyTimeMeter();

  @Test
  void the_share_is_reported_when_a_window_is_complete() {
    meter.record(START_NANOS, WINDOW_NANOS / 2);
    meter.record(START_NANOS + WINDOW_NANOS / 2, WINDOW_NANOS * 4 / 10);
    assertEquals(0, meter.busyPercent());

    meter.record(START_NANOS + WINDOW_NANOS, 0);

    assertEquals(90, meter.busyPercent());
  }

  @Test
  void an_idle_window_clears_the_share() {
    meter.record(START_NANOS, WINDOW_NANOS);
    meter.record(START_NANOS + WINDOW_NANOS, 0);
    meter.record(START_NANOS + 2 * WINDOW_NANOS, 0);

    assertEquals(0, meter.busyPercent());
  }
}
