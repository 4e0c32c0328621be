package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Replicas that are out of sync, and how much they may take. */
class ReplicationThrottleTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;
  private static final int RECORD = 1_000;

  /** An answer holds one batch. */
  private final ReplicaScenario scenario =
      new ReplicaScenario(new ReplicaSettingsBuilder().oneBatchPerFetch().build(), A, B, C);

  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  /** Ten batches; B and C have nothing. */
  private void lead(Integer... isr) {
    for (int i = 0; i < 10; i++) {
      a.inEpoch(0).withBatch("x".repeat(RECORD));
    }
    a.withHighWatermark(10);
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 1, isr);
    scenario.completeWrite(A);
  }

  private void leadAlone(Integer... isr) {
    lead(isr);
    scenario.crash(B);
    scenario.crash(C);
  }

  private long fetch(int follower, long offset, int waitMs) {
    return scenario.sendRequest(
        A, scenario.followerFetchRequest(follower, offset, offset == 0 ? -1 : 0, waitMs));
  }

  private boolean hasRecords(long token) {
    return scenario.fetchResponse(token).records().hasRemaining();
  }

  @Test
  void a_leader_limits_an_out_of_sync_follower_to_the_throttled_rate() {
    a.throttle = ReplicationThrottle.create(2 * RECORD, 2);
    leadAlone(A);

    assertTrue(hasRecords(fetch(B, 0, 0)));
    assertFalse(hasRecords(fetch(B, 5, 0)));
    long parked = fetch(B, 5, 10_000);
    scenario.advanceMs(3_000);
    assertNull(scenario.fetchResponse(parked));
    scenario.advanceMs(2_000);

    assertTrue(hasRecords(parked));
  }

  @Test
  void a_throttled_fetch_ignores_new_records_and_returns_empty_at_its_max_wait() {
    a.throttle = ReplicationThrottle.create(1, 2);
    leadAlone(A);
    fetch(B, 0, 0);

    long parked = fetch(B, 1, 500);
    scenario.produce(A, Acks.LEADER, "more");
    scenario.completeWrite(A);
    assertNull(scenario.fetchResponse(parked));
    scenario.advanceMs(500);

    assertFalse(hasRecords(parked));
    assertEquals(ErrorCode.NONE, scenario.fetchResponse(parked).error());
  }

  @Test
  void the_leader_schedules_a_timer_to_complete_a_throttled_fetch_when_the_rate_allows_it() {
    a.throttle = ReplicationThrottle.create(2 * RECORD, 2);
    leadAlone(A);
    fetch(B, 0, 0);
    long parked = fetch(B, 5, 60_000);

    long next = a.core.nextDeadline(scenario.now());
    assertThat(next).isLessThan(scenario.now() + 5_000 * ReplicaScenario.MS);
    scenario.advanceMs((next - scenario.now()) / ReplicaScenario.MS + 1);

    assertTrue(hasRecords(parked));
  }

  @Test
  void neither_replicas_in_sync_nor_readers_are_throttled() {
    a.throttle = ReplicationThrottle.create(1, 2);
    leadAlone(A, B);
    fetch(C, 0, 0);
    assertFalse(hasRecords(fetch(C, 5, 0)));

    assertTrue(hasRecords(fetch(B, 0, 0)));
    assertTrue(hasRecords(fetch(B, 5, 0)));
    assertTrue(hasRecords(scenario.read(A, /* offset= */ 0, /* maxWaitMs= */ 0)));
  }

  @Test
  void a_follower_out_of_sync_delays_its_next_fetch_and_stays_responsive() {
    b.throttle = ReplicationThrottle.create(RECORD / 4, 2);
    catchUpUntilThrottled();

    long reader = scenario.read(B, /* offset= */ 0, /* maxWaitMs= */ 0);
    assertEquals(ErrorCode.NONE, scenario.fetchResponse(reader).error());
    assertThat(b.core.nextDeadline(scenario.now()))
        .isGreaterThan(scenario.now() + 3_000 * ReplicaScenario.MS);
    scenario.advanceMs(2_500);
    assertTrue(scenario.network.isEmpty());
    scenario.advanceMs(2_500);

    assertEquals(B, scenario.network.peek().from());
  }

  @Test
  void a_throttled_follower_fetches_at_once_when_it_joins_the_isr() {
    b.throttle = ReplicationThrottle.create(1, 2);
    catchUpUntilThrottled();

    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.advanceMs(0);

    assertEquals(B, scenario.network.peek().from());
  }

  /** The high watermark waits for a joining follower, so throttling it would delay commits. */
  @Test
  void a_follower_that_is_about_to_join_the_isr_is_throttled_by_neither_leader_nor_follower() {
    a.throttle = ReplicationThrottle.create(1, 2);
    b.throttle = ReplicationThrottle.create(1, 2);
    for (int i = 0; i < 10; i++) {
      b.inEpoch(0).withBatch("x".repeat(RECORD));
    }
    lead(A);
    scenario.crash(C);
    while (!scenario.network.isEmpty()) {
      scenario.deliver(scenario.network.poll());
    }
    a.throttle.toFollowers().consume(1_000_000, scenario.now());
    b.throttle.fromLeaders().consume(1_000_000, scenario.now());

    scenario.produce(A, Acks.ALL, "more");
    scenario.completeWrite(A);
    scenario.produce(A, Acks.ALL, "and more");
    scenario.completeWrite(A);
    scenario.settle();

    assertEquals(a.endOffset(), b.endOffset());
    assertEquals(a.endOffset(), a.highWatermark());
  }

  /** The first fetch asks how far the leader is, the second brings one batch of the ten. */
  private void catchUpUntilThrottled() {
    lead(A);
    scenario.crash(C);
    fetchOnce();
    fetchOnce();
    scenario.completeWrite(B);
    assertEquals(1, b.endOffset());
    assertTrue(scenario.network.isEmpty());
  }

  private void fetchOnce() {
    scenario.deliver(scenario.intercept(p -> p.isRequest(FetchRequest.class)));
    scenario.deliver(scenario.intercept(p -> p.isResponse(FetchResponse.class)));
  }

  @Test
  void an_in_sync_follower_fetches_without_delay() {
    b.throttle = ReplicationThrottle.create(1, 2);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "x".repeat(RECORD));
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "y".repeat(RECORD));
    scenario.settle();

    assertEquals(a.log(), b.log());
  }

  @Test
  void a_node_has_one_catch_up_turn_per_two_processors_and_at_most_three() {
    assertEquals(
        List.of(1, 1, 1, 2, 3, 3),
        Stream.of(1, 2, 3, 4, 6, 64).map(ReplicationThrottleTest::turns).toList());
  }

  private static int turns(int processors) {
    CatchUpScheduler turns = ReplicationThrottle.create(0, processors).largeLagTurns();
    int given = 0;
    while (turns.requestTurn(new Object(), 0) <= 0) {
      given++;
    }
    return given;
  }
}
