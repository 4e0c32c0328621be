package io.tidemark.internal.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.clock.AgreedTime;
import org.junit.jupiter.api.Test;

class RecordTimestampClockTest {
  private static final long SECOND = 1_000_000_000;

  private final RecordTimestampClock clock = new RecordTimestampClock(100_000, 0);

  @Test
  void timestamps_do_not_decrease_when_the_cluster_clock_is_slightly_behind_the_log() {
    assertEquals(100_000, clock.nextTimestamp(AgreedTime.exactly(99_500), 0));
    assertEquals(100_500, clock.nextTimestamp(AgreedTime.exactly(100_500), SECOND));
  }

  @Test
  void timestamps_jump_back_to_the_cluster_clock_when_the_last_timestamp_is_far_in_the_future() {
    assertEquals(5_000, clock.nextTimestamp(AgreedTime.exactly(5_000), 0));
  }

  @Test
  void when_node_clocks_disagree_timestamps_advance_from_the_last_timestamp_by_the_elapsed_time() {
    assertEquals(
        101_000,
        clock.nextTimestamp(
            new AgreedTime(/* earliestMs= */ 0, /* latestMs= */ 900_000, /* isKnown= */ true),
            SECOND));
  }
}
