package io.tidemark.internal.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.storage.directory.ClockCheckpoint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AgreedClockTest {
  private static final long DAY = 86_400_000;
  private static final long MS = 1_000_000;

  private final List<AgreedClock> running = new ArrayList<>();
  private final List<String> logged = new ArrayList<>();
  private final long[] errors = new long[5];
  private ClockMedianTracker poll = new ClockMedianTracker(0);
  private int registered;
  private long now;

  private void start(int nodes, int ofRegistered) {
    registered = ofRegistered;
    for (int i = 0; i < nodes; i++) {
      running.add(new AgreedClock());
    }
    pass(1);
  }

  private long trueMs() {
    return 20_000 * DAY + now / MS;
  }

  private void pass(int seconds) {
    for (int beat = 0; beat < 2 * seconds; beat++) {
      now += 500 * MS;
      for (int id = 0; id < running.size(); id++) {
        AgreedClock node = running.get(id);
        node.recordWallClock(trueMs() + errors[id], now).ifPresent(logged::add);
        node.recordHeartbeatSent(now);
        node.handleMedian(
            poll.recordReading(id, node.readingForHeartbeat(now), registered, now), now);
      }
    }
  }

  private AgreedTime timeOn(int id) {
    return running.get(id).offsets().timeAt(now, trueMs() + errors[id]);
  }

  private void assertRightFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      pass(1);
      for (int id = 0; id < running.size(); id++) {
        assertEquals(AgreedTime.exactly(trueMs()), timeOn(id));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {DAY, -DAY})
  void a_minority_that_starts_with_wrong_clocks_is_outvoted(long error) {
    errors[0] = error;
    errors[4] = error;
    start(5, 5);

    assertRightFor(100);
    assertEquals(new ClockSkew(error, false), ClockSkew.of(trueMs() + error, timeOn(0)));
  }

  @Test
  void clock_skew_is_logged_once_when_it_appears_and_once_when_it_is_corrected() {
    start(3, 3);
    errors[0] = 60_000;
    pass(20);
    errors[0] = 0;
    pass(20);

    assertEquals(2, logged.size());
    assertTrue(logged.get(0).contains("60 s ahead"), logged::toString);
  }

  @ParameterizedTest
  @ValueSource(longs = {DAY, -DAY})
  void with_two_nodes_a_clock_that_jumps_is_ignored_even_after_its_node_restarts_as_controller(
      long error) {
    start(2, 3);
    errors[0] = error;
    assertRightFor(100);

    running.set(0, new AgreedClock());
    poll = new ClockMedianTracker(now);
    assertRightFor(100);
  }

  @Test
  void two_clocks_that_never_agreed_yield_a_time_range_and_both_nodes_report_skew() {
    errors[0] = DAY;
    start(2, 2);
    pass(100);

    assertEquals(new AgreedTime(trueMs(), trueMs() + DAY, true), timeOn(0));
    assertEquals(new ClockSkew(DAY, true), ClockSkew.of(trueMs() + DAY, timeOn(0)));
    assertEquals(new ClockSkew(-DAY, true), ClockSkew.of(trueMs(), timeOn(1)));
  }

  @Test
  void the_first_node_to_start_waits_for_a_second_clock_unless_it_is_the_only_voter() {
    poll.setVoterCount(3);
    start(1, 3);
    pass(100);
    assertFalse(timeOn(0).isKnown());
    assertEquals(0, timeOn(0).reachedMs());

    poll.setVoterCount(1);
    assertRightFor(1);
  }

  @Test
  void
      a_single_node_accepts_a_forward_clock_jump_only_after_a_minute_and_a_correction_within_seconds() {
    start(1, 1);
    errors[0] = DAY;
    assertRightFor(59);
    pass(2);
    assertEquals(trueMs() + DAY, timeOn(0).reachedMs());

    errors[0] = 0;
    pass(5);
    assertRightFor(1);
  }

  @Test
  void
      a_single_node_ignores_a_brief_backward_clock_jump_and_recovers_from_a_lasting_jump_within_seconds() {
    start(1, 1);
    errors[0] = -DAY;
    assertRightFor(4);
    pass(20);
    errors[0] = 0;
    pass(5);
    assertRightFor(1);
  }

  @Test
  void a_late_heartbeat_response_does_not_move_the_agreed_time_back() {
    start(3, 3);

    running.get(0).handleMedian(new MedianTime(trueMs() - 30_000, trueMs() - 30_000, 3), now);

    assertEquals(AgreedTime.exactly(trueMs()), timeOn(0));
  }

  @Test
  void delayed_heartbeats_are_not_mistaken_for_clock_skew() {
    start(1, 1);
    AgreedClock node = running.get(0);

    for (int beat = 0; beat < 3; beat++) {
      node.recordHeartbeatSent(now);
      now += 37_000 * MS;
      node.handleMedian(new MedianTime(trueMs() - 37_000, trueMs() - 37_000, 3), now);
    }
    node.recordHeartbeatSent(now);

    assertEquals(ClockReading.NONE, node.readingForHeartbeat(now));
    assertRightFor(10);
    assertEquals(List.of(), logged);
  }

  @Test
  void clock_readings_queued_during_a_controller_pause_are_excluded_from_the_median() {
    start(3, 3);
    ClockReading old = running.get(0).readingForHeartbeat(now);

    now += 37_000 * MS;
    poll.recordReading(0, old, 3, now);
    poll.recordReading(1, old, 3, now);

    assertEquals(MedianTime.NONE, poll.recordReading(2, new ClockReading(trueMs(), false), 3, now));
  }

  private ClockJumpGuard doubtAfter(ClockJumpGuard before, int seconds) {
    pass(seconds);
    return before.updated(running.get(0).offsets(), now / MS);
  }

  @Test
  void clock_jumps_of_days_on_a_single_node_pause_deletion_for_one_hour_in_total_across_restarts() {
    ClockCheckpoint stored = new ClockCheckpoint(trueMs(), 0);
    for (int run = 1; run <= 4; run++) {
      var clock =
          new AgreedTimeOffsets(trueMs() + run * 8 * DAY, trueMs() + run * 8 * DAY, true, true);
      long quarterOfAnHourMs = 900_000;

      ClockJumpGuard guard =
          ClockJumpGuard.resume(stored).updated(clock, 0).updated(clock, quarterOfAnHourMs);

      assertEquals(run < 4, guard.isPaused(), "run " + run);
      assertTrue(guard.checkpoint(quarterOfAnHourMs).supersedes(stored));
      stored = guard.checkpoint(quarterOfAnHourMs);
    }
    assertEquals(0, stored.pausedMs());
  }

  private static ClockJumpGuard stoppedAt(long timeMs) {
    return ClockJumpGuard.resume(new ClockCheckpoint(timeMs, 0));
  }

  @Test
  void a_single_node_that_restarts_with_its_clock_hours_ahead_pauses_deletion_for_an_hour() {
    errors[0] = DAY / 2;
    start(1, 1);

    ClockJumpGuard doubt = doubtAfter(stoppedAt(trueMs()), 1);

    assertTrue(doubtAfter(doubt, 3_590).isPaused());
    assertFalse(doubtAfter(doubt, 10).isPaused());
  }

  @Test
  void a_clock_jump_on_a_single_node_pauses_deletion_until_the_clock_is_corrected() {
    start(1, 1);
    ClockJumpGuard doubt = doubtAfter(ClockJumpGuard.NONE, 1);
    errors[0] = 8 * DAY;
    doubt = doubtAfter(doubt, 100);
    errors[0] = 0;

    assertTrue(doubt.isPaused());
    assertFalse(doubtAfter(doubt, 10).isPaused());
  }

  @Test
  void deletion_is_not_paused_after_a_long_outage_if_several_clocks_agree() {
    start(2, 3);

    assertFalse(doubtAfter(stoppedAt(trueMs() - 8 * DAY), 1).isPaused());
  }
}
