package io.tidemark.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class OperationTimelineTest {
  private long now;
  private final OperationTimeline timeline = new OperationTimeline(() -> now, 100);

  @Test
  void idle_time_between_operations_does_not_count_as_a_stall() {
    succeed(0, 0, 2);
    succeed(0, 500, 503);

    assertEquals(3, timeline.getAndResetLongestStallNanos());
  }

  @Test
  void a_stall_in_one_stream_of_operations_is_measured_although_another_stream_makes_progress() {
    succeed(0, 0, 1);
    succeed(1, 300, 301);
    succeed(0, 10, 400);

    assertEquals(390, timeline.getAndResetLongestStallNanos());
    assertEquals(0, timeline.getAndResetLongestStallNanos());
  }

  @Test
  void a_workload_counts_as_recovered_only_when_each_stream_of_operations_has_succeeded_again() {
    assertFalse(timeline.hasProgressedSince(0));
    succeed(0, 0, 1);
    succeed(1, 10, 20);
    assertFalse(timeline.hasProgressedSince(5));
    assertEquals(19, timeline.currentStallNanos());

    succeed(0, 2, 30);

    assertTrue(timeline.hasProgressedSince(5));
  }

  private void succeed(int lane, long startedAt, long endedAt) {
    now = endedAt;
    timeline.recordSuccess(lane, startedAt);
  }
}
