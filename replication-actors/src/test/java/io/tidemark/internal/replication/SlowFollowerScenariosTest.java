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
    scenario.minInsync(minInsync).elect(A, 1, A, B, C);
    scenario.settle();
  }

  private long write() {
    long token = scenario.produce(A, Acks.ALL, "record");
    scenario.pump();
    return token;
  }

  private void pass(int millis) {
    for (int passed = 0; passed < millis; passed += 10) {
      scenario.pass(10);
      scenario.pump();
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
    scenario.persisted(A);
    ReplicaScenario.Packet late = scenario.intercept(it -> it.to() == follower);
    scenario.pump();
    pass(millis);
    scenario.deliver(late);
    scenario.pump();
  }

  @Test
  void a_follower_leaves_after_it_has_held_up_a_write_for_800_ms() {
    lead(2);
    scenario.isolate(C);
    long token = write();

    pass(790);
    assertNull(scenario.answerTo(token));
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    assertEquals(Set.of(A, B), isr());
    assertThat(scenario.replica(A).warnings.get(0)).contains("slow-follower-time-max");
  }

  @Test
  void a_follower_leaves_after_it_has_held_up_a_read_of_the_latest_offset_for_800_ms() {
    lead(2);
    scenario.isolate(C);
    long token = scenario.askOffset(A, ListOffsetsRequest.Position.LATEST, 0);
    scenario.pump();

    pass(790);
    assertNull(scenario.listed(token));
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.listed(token).error());
    pass(1_000);
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_follower_stays_when_min_isr_needs_it() {
    lead(3);
    scenario.isolate(C);
    write();

    pass(5_000);

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void followers_stay_when_the_leader_alone_has_the_record() {
    lead(1);
    scenario.isolate(B);
    scenario.isolate(C);
    write();

    pass(5_000);

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_pause_of_the_leader_does_not_count_against_a_follower() {
    lead(2);
    scenario.isolate(C);
    write();

    scenario.pass(1_000);
    scenario.pump();

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_pause_of_the_leader_during_a_read_does_not_count_against_a_follower() {
    lead(2);
    scenario.isolate(C);
    scenario.askOffset(A, ListOffsetsRequest.Position.LATEST, 0);
    scenario.pump();

    scenario.pass(1_000);
    scenario.pump();

    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_follower_has_2_s_for_its_first_fetch_of_an_epoch() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    scenario.settle();
    long token = write();

    pass(1_990);
    assertNull(scenario.answerTo(token));
    pass(10);

    assertNotNull(scenario.answerTo(token));
  }

  @Test
  void a_read_waits_for_a_follower_that_learns_of_the_epoch_late() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    scenario.settle();
    long token = scenario.askOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(1_100);
    assertEquals(Set.of(A, B, C), isr());
    scenario.heal(C);
    pass(100);

    assertEquals(ErrorCode.NONE, scenario.listed(token).error());
    assertEquals(Set.of(A, B, C), isr());
  }

  @Test
  void a_read_removes_a_follower_that_never_learns_of_the_epoch() {
    lead(2);
    scenario.isolate(C);
    scenario.elect(A, /* leaderEpoch= */ 2, A, B, C);
    pass(1_000);
    long token = scenario.askOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(1_600);

    assertEquals(ErrorCode.NONE, scenario.listed(token).error());
    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_follower_returns_after_2_s_and_after_8_s_the_next_time() {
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
  void a_follower_that_pauses_twice_a_minute_returns_after_2_s_each_time() {
    lead(2);
    for (int i = 0; i < 3; i++) {
      holdUpOneWrite(C);

      pass(2_000);
      assertEquals(Set.of(A, B, C), isr());
      pass(28_000);
    }
  }

  @Test
  void a_follower_on_probation_replaces_one_that_hangs() {
    lead(2);
    holdUpOneWrite(C);
    scenario.isolate(B);
    long token = write();

    pass(800);

    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    assertEquals(Set.of(A, C), isr());
  }

  @Test
  void a_follower_on_probation_returns_at_once_below_min_isr() {
    lead(2);
    holdUpOneWrite(C);
    scenario.crash(B);
    scenario.replica(B).eligible = false;

    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.pump();

    assertEquals(Set.of(A, C), isr());
  }

  @Test
  void a_busy_follower_stays_although_it_holds_up_most_writes() {
    lead(2);
    for (int i = 0; i < 10; i++) {
      for (int millis : new int[] {600, 150, 300, 400, 0}) {
        holdUpOneWrite(C, millis);
      }
    }

    assertEquals(List.of(), scenario.replica(A).warnings);
  }

  @Test
  void a_follower_that_is_slow_each_time_leaves_when_its_delays_add_up_to_800_ms() {
    lead(2);
    for (int i = 0; i < 3; i++) {
      assertEquals(Set.of(A, B, C), isr());
      holdUpOneWrite(C, 300);
    }

    assertEquals(Set.of(A, B), isr());
  }

  @Test
  void a_follower_near_the_limit_returns_only_when_it_is_clearly_quicker() {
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
  void a_follower_has_eight_times_as_long_as_a_busy_majority_usually_needs() {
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
  void a_probe_does_not_shorten_the_time_of_a_busy_follower() {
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
  void a_read_behind_a_probe_waits_800_ms_for_a_silent_follower() {
    lead(2);
    scenario.isolate(C);
    scenario.probe(A, 1);
    pass(1_600);
    long token = scenario.askOffset(A, ListOffsetsRequest.Position.LATEST, 0);

    pass(790);
    assertEquals(Set.of(A, B, C), isr());
    pass(10);

    assertEquals(ErrorCode.NONE, scenario.listed(token).error());
  }

  @Test
  void beside_a_busy_majority_a_slow_follower_has_longer_than_a_silent_one() {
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
  void a_follower_with_quick_writes_leaves_when_its_backlog_takes_over_800_ms() {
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
      scenario.pass(millis);
      scenario.pump();
    }
  }
}
