package io.tidemark.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A leader with the default settings, and followers that hold up its writes. */
class SlowFollowerScenariosTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(ReplicaSettings.DEFAULT, A, B, C);

  private void lead(int minInsync) {
    scenario.minInsync(minInsync).elect(A, /* leaderEpoch= */ 1, A, B, C);
    scenario.settle();
    // Followers have more time for a partition's first records.
    write();
  }

  private long write() {
    long token = scenario.produce(A, Acks.ALL, "record");
    scenario.runUntilIdle();
    return token;
  }

  private void pass(int millis) {
    for (int passed = 0; passed < millis; passed += 10) {
      scenario.advanceMs(10);
      scenario.runUntilIdle();
    }
  }

  private Set<Integer> isr() {
    return Set.copyOf(scenario.state().isr());
  }

  private void holdUpOneWrite(int follower) {
    holdUpOneWrite(follower, 800);
  }

  /** Returns when the follower has the record, which it missed for this time. */
  private void holdUpOneWrite(int follower, int millis) {
    scenario.produce(A, Acks.ALL, "record");
    scenario.completeWrite(A);
    ReplicaScenario.Packet late = scenario.intercept(it -> it.to() == follower);
    scenario.runUntilIdle();
    pass(millis);
    scenario.deliver(late);
    scenario.runUntilIdle();
  }

  @Test
  void a_follower_is_removed_from_the_isr_after_delaying_a_write_for_800_ms() {
    lead(2);
    scenario.isolate(C);
    long token = write();

    pass(790);
    assertNull(scenario.produceResponse(token));
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    assertEquals(Set.of(A, B), isr());
    assertThat(scenario.replica(A).warnings.get(0)).contains("slow-follower-time-max");
  }

  @Test
  void a_follower_is_removed_from_the_isr_after_delaying_a_latest_offset_request_for_800_ms() {
    lead(2);
    scenario.isolate(C);
    long token = scenario.requestOffset(A, ListOffsetsRequest.Position.LATEST, 0);
    scenario.runUntilIdle();

    pass(790);
    assertNull(scenario.listOffsetsResponse(token));
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.listOffsetsResponse(token).error());
    pass(1_000);
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_slow_follower_stays_in_the_isr_if_min_isr_requires_it() {
    lead(3);
    scenario.isolate(C);
    write();

    pass(5_000);

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void no_follower_is_removed_from_the_isr_early_if_only_the_leader_has_the_record() {
    lead(1);
    scenario.isolate(B);
    scenario.isolate(C);
    write();

    pass(5_000);

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_process_pause_of_the_leader_during_a_write_does_not_remove_a_follower_from_the_isr() {
    lead(2);
    scenario.isolate(C);
    write();

    scenario.advanceMs(1_000);
    scenario.runUntilIdle();

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void
      a_process_pause_of_the_leader_during_a_latest_offset_request_does_not_remove_a_follower_from_the_isr() {
    lead(2);
    scenario.isolate(C);
    scenario.requestOffset(A, ListOffsetsRequest.Position.LATEST, 0);
    scenario.runUntilIdle();

    scenario.advanceMs(1_000);
    scenario.runUntilIdle();

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_follower_gets_2_seconds_for_its_first_fetch_in_a_new_leader_epoch() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    scenario.settle();
    long token = write();

    pass(1_990);
    assertNull(scenario.produceResponse(token));
    pass(10);

    assertNotNull(scenario.produceResponse(token));
  }

  @Test
  void a_latest_offset_request_waits_for_a_follower_that_learns_of_the_new_epoch_late() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    scenario.settle();
    long token = scenario.requestOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(1_100);
    assertEquals(Set.of(A, B, C), isr());
    scenario.heal(C);
    pass(100);

    assertEquals(ErrorCode.NONE, scenario.listOffsetsResponse(token).error());
    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void
      a_latest_offset_request_removes_a_follower_from_the_isr_that_never_learns_of_the_new_epoch() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    pass(1_000);
    long token = scenario.requestOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(1_600);

    assertEquals(ErrorCode.NONE, scenario.listOffsetsResponse(token).error());
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_slow_follower_rejoins_the_isr_after_2_seconds_and_after_8_seconds_the_next_time() {
    lead(2);
    for (int pause : new int[] {2_000, 8_000}) {
      holdUpOneWrite(C);

      pass(pause - 10);
      assertEquals(Set.of(A, B), isr());
      pass(10);
      assertEquals(Set.of(A, B, C), isr());
    }
  }

  @Test
  void a_follower_that_stalls_only_twice_a_minute_rejoins_the_isr_after_2_seconds_each_time() {
    lead(2);
    for (int i = 0; i < 3; i++) {
      holdUpOneWrite(C);

      pass(2_000);
      assertEquals(Set.of(A, B, C), isr());
      pass(28_000);
    }
  }

  @Test
  void a_follower_on_probation_rejoins_the_isr_early_to_replace_a_hanging_follower() {
    lead(2);
    holdUpOneWrite(C);
    scenario.isolate(B);
    long token = write();

    pass(800);

    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    assertEquals(Set.of(A, C), isr());
  }

  @Test
  void a_follower_on_probation_rejoins_at_once_when_the_isr_is_below_min_isr() {
    lead(2);
    holdUpOneWrite(C);
    scenario.crash(B);
    scenario.replica(B).eligible = false;

    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();

    assertEquals(Set.of(A, C), isr());
  }

  @Test
  void a_follower_that_delays_most_writes_but_is_sometimes_fast_stays_in_the_isr() {
    lead(2);
    for (int i = 0; i < 10; i++) {
      for (int millis : new int[] {600, 150, 300, 400, 0}) {
        holdUpOneWrite(C, millis);
      }
    }

    assertEquals(List.of(), scenario.replica(A).warnings);
  }

  @Test
  void a_consistently_slow_follower_is_removed_from_the_isr_when_its_delays_add_up_to_800_ms() {
    lead(2);
    for (int i = 0; i < 3; i++) {
      assertEquals(Set.of(A, B, C), isr());
      holdUpOneWrite(C, 300);
    }

    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_removed_slow_follower_rejoins_the_isr_only_when_its_delay_is_well_below_the_limit() {
    lead(2);
    holdUpOneWrite(C);
    for (int i = 0; i < 50; i++) {
      holdUpOneWrite(C, 150);
    }
    assertEquals(Set.of(A, B), isr());

    for (int i = 0; i < 50; i++) {
      holdUpOneWrite(C, 50);
    }
    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void the_slow_follower_timeout_grows_to_eight_times_the_usual_latency_of_the_majority() {
    lead(2);
    allNeed(300);
    scenario.isolate(C);
    write();

    pass(2_000);
    assertEquals(Set.of(A, B, C), isr());
    pass(400);
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_latency_probe_does_not_remove_a_busy_follower_from_the_isr_early() {
    lead(2);
    allNeed(300);
    scenario.isolate(C);
    scenario.probe(A, 1);
    write();

    pass(2_000);
    assertEquals(Set.of(A, B, C), isr());
    pass(400);
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_latest_offset_request_after_a_latency_probe_still_gives_an_unresponsive_follower_800_ms() {
    lead(2);
    scenario.isolate(C);
    scenario.probe(A, 1);
    pass(1_600);
    long token = scenario.requestOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(790);
    assertEquals(Set.of(A, B, C), isr());
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.listOffsetsResponse(token).error());
  }

  @Test
  void with_a_busy_majority_repeated_400_ms_delays_are_tolerated_but_an_800_ms_delay_is_not() {
    lead(2);
    allNeed(100);
    for (int i = 0; i < 4; i++) {
      holdUpOneWrite(C, 400);
    }
    assertEquals(Set.of(A, B, C), isr());

    holdUpOneWrite(C, 800);
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_steadily_fetching_follower_is_removed_from_the_isr_when_its_backlog_takes_over_800_ms() {
    lead(2);
    scenario.isolate(C);
    for (int i = 0; i < 30; i++) {
      write();
    }
    for (int offset = 1; offset <= 20; offset++) {
      pass(50);
      scenario.fetchAs(C, A, offset, /* lastEpoch= */ 1);
    }

    assertEquals(Set.of(A, B), isr());
  }

  private void allNeed(int millis) {
    for (int i = 0; i < 2; i++) {
      scenario.produce(A, Acks.ALL, "record");
      scenario.advanceMs(millis);
      scenario.runUntilIdle();
    }
  }
}
