package io.tidemark.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class OperationTimelineTest {
  private long now;
  private final OperationTimeline timeline = new OperationTimeline(() -> now, 100);

  @Test
  void a_pause_between_operations_is_no_stall() {
    succeed(0, 0, 2);
    succeed(0, 500, 503);

    assertEquals(3, timeline.takeLongestStall());
  }

  @Test
  void a_lane_stalls_although_another_one_works() {
    succeed(0, 0, 1);
    succeed(1, 300, 301);
    succeed(0, 10, 400);

    assertEquals(390, timeline.takeLongestStall());
    assertEquals(0, timeline.takeLongestStall());
  }

  @Test
  void a_load_has_recovered_only_when_each_lane_has_worked() {
    assertFalse(timeline.hasWorkedSince(0));
    succeed(0, 0, 1);
    succeed(1, 10, 20);
    assertFalse(timeline.hasWorkedSince(5));
    assertEquals(19, timeline.openStall());

    succeed(0, 2, 30);

    assertTrue(timeline.hasWorkedSince(5));
  }

  private void succeed(int lane, long startedAt, long endedAt) {
    now = endedAt;
    timeline.succeeded(lane, startedAt);
  }
}
