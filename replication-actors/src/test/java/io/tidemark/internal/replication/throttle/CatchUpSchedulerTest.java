package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CatchUpSchedulerTest {
  private static final long MS = 1_000_000;

  private long now = 1_000 * MS;
  private CatchUpScheduler turns = new CatchUpScheduler(2);

  private boolean asks(Object who) {
    return turns.opensAt(who, now) <= now;
  }

  @Test
  void concurrent_turns_are_limited_and_other_replicas_get_a_retry_time() {
    assertTrue(asks("a"));
    assertTrue(asks("b"));

    long again = turns.opensAt("c", now);

    assertThat(again).isGreaterThan(now);
    assertTrue(asks("a"), "it goes on");
  }

  @Test
  void turns_are_granted_in_request_order() {
    asks("a");
    asks("b");
    asks("c");
    asks("d");
    turns.leave("a");

    assertFalse(asks("d"));
    assertTrue(asks("c"));
    assertFalse(asks("d"));
    turns.leave("b");
    assertTrue(asks("d"));
  }

  @Test
  void a_replica_far_back_in_the_queue_polls_less_often_but_at_least_every_second() {
    asks("a");
    asks("b");
    long first = turns.opensAt("c", now) - now;
    long last = 0;
    for (int i = 0; i < 1_000; i++) {
      long pause = turns.opensAt(i, now) - now;
      assertThat(pause).isGreaterThanOrEqualTo(last);
      last = pause;
    }

    assertThat(first).isLessThanOrEqualTo(20 * MS);
    assertEquals(1_000 * MS, last);
  }

  @Test
  void a_turn_continues_while_the_queue_is_empty() {
    asks("a");
    for (int i = 0; i < 20; i++) {
      now += CatchUpScheduler.TURN_NANOS / 2;
      assertTrue(asks("a"));
    }
  }

  @Test
  void a_long_turn_ends_when_others_wait_and_its_holder_moves_to_the_back_of_the_queue() {
    asks("a");
    asks("b");
    asks("c");
    now += CatchUpScheduler.TURN_NANOS;

    assertFalse(asks("a"));
    assertTrue(asks("c"));
    assertFalse(asks("a"));
    assertFalse(asks("b"), "c came, so it waits behind a");
    assertTrue(asks("a"));
  }

  @Test
  void a_replica_that_disappears_loses_its_turn_and_its_queue_position() {
    asks("a");
    asks("b");
    asks("gone");
    now += CatchUpScheduler.LEASE_NANOS / 2;
    asks("late");
    now += CatchUpScheduler.LEASE_NANOS / 2 + 1;

    assertTrue(asks("late"));
    assertTrue(asks("later"));
  }

  @Test
  void a_replica_that_leaves_the_queue_does_not_delay_the_others() {
    asks("a");
    asks("b");
    asks("c");
    asks("d");
    turns.leave("c");
    turns.leave("b");

    assertTrue(asks("d"));
  }

  /**
   * Each replica polls at its assigned time and holds its turn for a while. Some never release it.
   */
  @Test
  @Tag("long")
  void every_replica_eventually_finishes_catching_up_under_random_load() {
    long seed = Long.getLong("tidemark.turns.seed", System.nanoTime());
    Random random = new Random(seed);
    int most = 1 + random.nextInt(8);
    turns = new CatchUpScheduler(most);
    Map<Integer, Long> due = new HashMap<>();
    Map<Integer, Integer> left = new HashMap<>();
    for (int i = 0; i < 300; i++) {
      due.put(i, now + random.nextInt(1_000) * MS);
      left.put(i, 1 + random.nextInt(100));
    }
    long end = now + 3_600_000 * MS;
    while (!due.isEmpty()) {
      assertThat(now).as("seed " + seed + ": " + due.size() + " still wait").isLessThan(end);
      List<Integer> requesting = new ArrayList<>(due.keySet());
      requesting.removeIf(who -> due.get(who) > now);
      int fetching = 0;
      for (Integer who : requesting) {
        long opens = turns.opensAt(who, now);
        if (opens > now) {
          due.put(who, opens);
        } else if (left.merge(who, -1, Integer::sum) <= 0) {
          due.remove(who);
          if (random.nextInt(10) > 0) {
            turns.leave(who);
          }
        } else {
          fetching++;
          due.put(who, now + (5 + random.nextInt(200)) * MS);
        }
      }
      assertThat(fetching).as("seed " + seed).isLessThanOrEqualTo(most * 2);
      now += MS;
    }
  }
}
