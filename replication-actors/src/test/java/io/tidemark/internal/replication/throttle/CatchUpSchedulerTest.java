package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.Seeds;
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

  private boolean requestTurn(Object replica) {
    return turns.requestTurn(replica, now) <= now;
  }

  @Test
  void concurrent_turns_are_limited_and_other_replicas_get_a_retry_time() {
    assertTrue(requestTurn("a"));
    assertTrue(requestTurn("b"));

    long again = turns.requestTurn("c", now);

    assertThat(again).isGreaterThan(now);
    assertTrue(requestTurn("a"), "it goes on");
  }

  @Test
  void turns_are_granted_in_request_order() {
    requestTurn("a");
    requestTurn("b");
    requestTurn("c");
    requestTurn("d");
    turns.releaseTurn("a");

    assertFalse(requestTurn("d"));
    assertTrue(requestTurn("c"));
    assertFalse(requestTurn("d"));
    turns.releaseTurn("b");
    assertTrue(requestTurn("d"));
  }

  @Test
  void a_replica_far_back_in_the_queue_polls_less_often_but_at_least_every_second() {
    requestTurn("a");
    requestTurn("b");
    long first = turns.requestTurn("c", now) - now;
    long last = 0;
    for (int i = 0; i < 1_000; i++) {
      long pause = turns.requestTurn(i, now) - now;
      assertThat(pause).isGreaterThanOrEqualTo(last);
      last = pause;
    }

    assertThat(first).isLessThanOrEqualTo(20 * MS);
    assertEquals(1_000 * MS, last);
  }

  @Test
  void a_turn_continues_while_the_queue_is_empty() {
    requestTurn("a");
    for (int i = 0; i < 20; i++) {
      now += CatchUpScheduler.TURN_NANOS / 2;
      assertTrue(requestTurn("a"));
    }
  }

  @Test
  void a_long_turn_ends_when_others_wait_and_its_holder_moves_to_the_back_of_the_queue() {
    requestTurn("a");
    requestTurn("b");
    requestTurn("c");
    now += CatchUpScheduler.TURN_NANOS;

    assertFalse(requestTurn("a"));
    assertTrue(requestTurn("c"));
    assertFalse(requestTurn("a"));
    assertFalse(requestTurn("b"), "c came, so it waits behind a");
    assertTrue(requestTurn("a"));
  }

  @Test
  void a_replica_that_disappears_loses_its_turn_and_its_queue_position() {
    requestTurn("a");
    requestTurn("b");
    requestTurn("gone");
    now += CatchUpScheduler.LEASE_NANOS / 2;
    requestTurn("late");
    now += CatchUpScheduler.LEASE_NANOS / 2 + 1;

    assertTrue(requestTurn("late"));
    assertTrue(requestTurn("later"));
  }

  @Test
  void a_replica_that_leaves_the_queue_does_not_delay_the_others() {
    requestTurn("a");
    requestTurn("b");
    requestTurn("c");
    requestTurn("d");
    turns.releaseTurn("c");
    turns.releaseTurn("b");

    assertTrue(requestTurn("d"));
  }

  /**
   * Each replica polls at its assigned time and holds its turn for a while. Some never release it.
   */
  @Test
  @Tag("long")
  void every_replica_eventually_finishes_catching_up_under_random_load() {
    long seed = Seeds.fromProperty("tidemark.turns.seed");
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
      requesting.removeIf(replica -> due.get(replica) > now);
      int fetching = 0;
      for (Integer replica : requesting) {
        long opens = turns.requestTurn(replica, now);
        if (opens > now) {
          due.put(replica, opens);
        } else if (left.merge(replica, -1, Integer::sum) <= 0) {
          due.remove(replica);
          if (random.nextInt(10) > 0) {
            turns.releaseTurn(replica);
          }
        } else {
          fetching++;
          due.put(replica, now + (5 + random.nextInt(200)) * MS);
        }
      }
      assertThat(fetching).as("seed " + seed).isLessThanOrEqualTo(most * 2);
      now += MS;
    }
  }
}
