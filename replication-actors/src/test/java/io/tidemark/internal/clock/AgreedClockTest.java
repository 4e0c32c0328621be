package io.tidemark.internal.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.journal.directory.ClockCheckpoint;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.MedianTime;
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
        node.read(trueMs() + errors[id], now).ifPresent(logged::add);
        node.asked(now);
        node.answered(poll.on(id, node.reading(now), registered, now), now);
      }
    }
  }

  private AgreedTime timeOn(int id) {
    return running.get(id).offsets().at(now, trueMs() + errors[id]);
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
  void a_wrong_clock_is_logged_once_and_so_is_its_return() {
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
  void of_two_clocks_the_one_that_jumps_loses_also_after_its_restart_as_controller(long error) {
    start(2, 3);
    errors[0] = error;
    assertRightFor(100);

    running.set(0, new AgreedClock());
    poll = new ClockMedianTracker(now);
    assertRightFor(100);
  }

  @Test
  void two_clocks_that_never_agreed_give_a_range_and_both_are_named() {
    errors[0] = DAY;
    start(2, 2);
    pass(100);

    assertEquals(new AgreedTime(trueMs(), trueMs() + DAY, true), timeOn(0));
    assertEquals(new ClockSkew(DAY, true), ClockSkew.of(trueMs() + DAY, timeOn(0)));
    assertEquals(new ClockSkew(-DAY, true), ClockSkew.of(trueMs(), timeOn(1)));
  }

  @Test
  void the_first_node_to_start_waits_for_a_second_clock_unless_it_is_the_only_voter() {
    poll.setVoters(3);
    start(1, 3);
    pass(100);
    assertFalse(timeOn(0).isKnown());
    assertEquals(0, timeOn(0).reachedMs());

    poll.setVoters(1);
    assertRightFor(1);
  }

  @Test
  void a_single_node_believes_a_jump_ahead_only_after_a_minute_and_recovers_in_seconds() {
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
  void a_single_node_ignores_a_short_jump_back_and_recovers_from_a_long_one_in_seconds() {
    start(1, 1);
    errors[0] = -DAY;
    assertRightFor(4);
    pass(20);
    errors[0] = 0;
    pass(5);
    assertRightFor(1);
  }

  @Test
  void a_late_answer_does_not_set_the_time_back() {
    start(3, 3);

    running.get(0).answered(new MedianTime(trueMs() - 30_000, trueMs() - 30_000, 3), now);

    assertEquals(AgreedTime.exactly(trueMs()), timeOn(0));
  }

  @Test
  void heartbeats_that_wait_for_long_are_not_taken_for_a_wrong_clock() {
    start(1, 1);
    AgreedClock node = running.get(0);

    for (int beat = 0; beat < 3; beat++) {
      node.asked(now);
      now += 37_000 * MS;
      node.answered(new MedianTime(trueMs() - 37_000, trueMs() - 37_000, 3), now);
    }
    node.asked(now);

    assertEquals(ClockReading.NONE, node.reading(now));
    assertRightFor(10);
    assertEquals(List.of(), logged);
  }

  @Test
  void heartbeats_that_have_waited_for_a_paused_controller_do_not_count() {
    start(3, 3);
    ClockReading old = running.get(0).reading(now);

    now += 37_000 * MS;
    poll.on(0, old, 3, now);
    poll.on(1, old, 3, now);

    assertEquals(MedianTime.NONE, poll.on(2, new ClockReading(trueMs(), false), 3, now));
  }

  private ClockJumpGuard doubtAfter(ClockJumpGuard before, int seconds) {
    pass(seconds);
    return before.with(running.get(0).offsets(), now / MS);
  }

  @Test
  void a_lone_jump_of_days_pauses_deletion_for_one_hour_in_total_across_restarts() {
    ClockCheckpoint stored = new ClockCheckpoint(trueMs(), 0);
    for (int run = 1; run <= 4; run++) {
      var clock =
          new AgreedTimeOffsets(trueMs() + run * 8 * DAY, trueMs() + run * 8 * DAY, true, true);
      long quarterOfAnHourMs = 900_000;

      ClockJumpGuard guard =
          ClockJumpGuard.resume(stored).with(clock, 0).with(clock, quarterOfAnHourMs);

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
  void a_lone_clock_that_starts_hours_ahead_is_doubted_for_an_hour() {
    errors[0] = DAY / 2;
    start(1, 1);

    ClockJumpGuard doubt = doubtAfter(stoppedAt(trueMs()), 1);

    assertTrue(doubtAfter(doubt, 3_590).isPaused());
    assertFalse(doubtAfter(doubt, 10).isPaused());
  }

  @Test
  void a_lone_jump_is_doubted_until_it_is_corrected() {
    start(1, 1);
    ClockJumpGuard doubt = doubtAfter(ClockJumpGuard.NONE, 1);
    errors[0] = 8 * DAY;
    doubt = doubtAfter(doubt, 100);
    errors[0] = 0;

    assertTrue(doubt.isPaused());
    assertFalse(doubtAfter(doubt, 10).isPaused());
  }

  @Test
  void several_clocks_are_believed_after_a_long_outage() {
    start(2, 3);

    assertFalse(doubtAfter(stoppedAt(trueMs() - 8 * DAY), 1).isPaused());
  }
}
