package io.tidemark.internal.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.clock.AgreedTime;
import org.junit.jupiter.api.Test;

class RecordTimestampClockTest {
  private static final long SECOND = 1_000_000_000;

  private final RecordTimestampClock clock = new RecordTimestampClock(100_000, 0);

  @Test
  void the_time_waits_for_a_clock_that_is_a_little_behind_the_log() {
    assertEquals(100_000, clock.next(AgreedTime.exactly(99_500), 0));
    assertEquals(100_500, clock.next(AgreedTime.exactly(100_500), SECOND));
  }

  @Test
  void the_time_recovers_from_a_timestamp_far_in_the_future() {
    assertEquals(5_000, clock.next(AgreedTime.exactly(5_000), 0));
  }

  @Test
  void in_a_tie_of_clocks_the_time_runs_on_from_the_log() {
    assertEquals(101_000, clock.next(new AgreedTime(0, 900_000, true), SECOND));
  }
}
