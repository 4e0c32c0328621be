package io.tidemark.internal.replication.follower;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaInput.ResponseReceived;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.CompactionPermit;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.replication.throttle.TokenBucket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower that is out of sync, on a node where another replica may have the only turn. */
class CatchUpThrottleTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final String OTHER = "another replica of B";

  private final ReplicaScenario scenario = new ReplicaScenario(A, B);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);
  private final CatchUpScheduler turns = new CatchUpScheduler(1);

  @BeforeEach
  void committedRecords() {
    b.throttle = throttle(new TokenBucket(0), new TokenBucket(0), new CatchUpScheduler(1), turns);
    a.inEpoch(0).withBatch("1").withBatch("2").withBatch("3").withHighWatermark(3);
  }

  private void lead() {
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.completeWrite(A);
  }

  private boolean otherGetsTurn() {
    return turns.requestTurn(OTHER, scenario.now()) <= scenario.now();
  }

  private FetchRequest fetched() {
    return interceptFetch().fetch();
  }

  private Packet interceptFetch() {
    return scenario.intercept(p -> p.from() == B && p.isRequest(FetchRequest.class));
  }

  private Packet interceptResponse() {
    return scenario.intercept(p -> p.to() == B && p.isResponse(FetchResponse.class));
  }

  private FetchRequest completeFetch() {
    Packet fetch = interceptFetch();
    scenario.deliver(fetch);
    scenario.deliver(interceptResponse());
    return fetch.fetch();
  }

  @Test
  void a_follower_checks_its_lag_before_it_takes_a_catch_up_turn() {
    lead();

    FetchRequest first = completeFetch();
    assertTrue(isOffsetsOnly(first));
    assertEquals(0, first.maxWaitMs());
    assertFalse(b.disk.isWriting());
    FetchRequest second = completeFetch();

    assertEquals(ReplicaSettings.DEFAULT.fetchMaxBytes(), second.maxBytes());
    assertFalse(otherGetsTurn());
    scenario.completeWrite(B);
    assertTrue(otherGetsTurn(), "what is committed is here");
    assertEquals(3, b.endOffset());
  }

  @Test
  void a_follower_does_not_fetch_while_another_replica_has_the_catch_up_turn() {
    otherGetsTurn();
    lead();
    completeFetch();
    scenario.advanceMs(100);
    assertTrue(scenario.network.isEmpty());

    turns.releaseTurn(OTHER);
    scenario.advanceMs(100);

    assertFalse(isOffsetsOnly(fetched()));
  }

  @Test
  void
      a_late_fetch_response_is_applied_even_after_the_catch_up_turn_has_passed_to_another_replica() {
    lead();
    completeFetch();
    scenario.deliver(interceptFetch());
    Packet late = interceptResponse();
    for (int passed = 0; passed < 4_000; passed += 50) {
      otherGetsTurn();
      scenario.advanceMs(50);
    }
    assertTrue(otherGetsTurn());

    scenario.deliver(late);

    assertTrue(b.disk.isWriting());
  }

  @Test
  void a_follower_with_all_committed_records_joins_the_isr_without_a_turn() {
    otherGetsTurn();
    b.inEpoch(0).withBatch("1").withBatch("2").withBatch("3");
    lead();
    completeFetch();
    scenario.settle();

    assertEquals(a.log(), b.log());
    assertEquals(2, scenario.state().isr().size());
  }

  /** The high watermark now waits for this follower, so waiting for a turn would delay commits. */
  @Test
  void a_follower_that_caught_up_once_needs_no_turn_when_it_lags_again() {
    lead();
    completeFetch();
    completeFetch();
    for (int i = 0; i < 3; i++) {
      scenario.produce(A, Acks.ALL, "x".repeat(500_000));
      scenario.completeWrite(A);
    }
    scenario.completeWrite(B);
    assertTrue(otherGetsTurn());

    completeFetch();
    scenario.completeWrite(B);
    assertThat(b.endOffset()).isLessThan(a.highWatermark());
    completeFetch();
    scenario.completeWrite(B);
    scenario.settle();

    assertEquals(2, scenario.state().isr().size());
    long acknowledged = scenario.produce(A, Acks.ALL, "new");
    scenario.settle();
    assertEquals(ErrorCode.NONE, scenario.produceResponse(acknowledged).error());
  }

  /**
   * The follower reaches the log end of its previous fetch, so it counts as caught up for a while.
   */
  @Test
  void
      a_joining_follower_that_stops_fetching_holds_back_the_high_watermark_only_until_a_deadline() {
    lead();
    scenario.crash(B);
    scenario.sendRequest(
        A,
        scenario.followerFetchRequest(B, /* offset= */ 0, /* lastEpoch= */ -1, /* maxWaitMs= */ 0));
    for (int i = 4; i <= 6; i++) {
      scenario.produce(A, Acks.ALL, String.valueOf(i));
      scenario.completeWrite(A);
    }
    scenario.sendRequest(
        A,
        scenario.followerFetchRequest(B, /* offset= */ 3, /* lastEpoch= */ 0, /* maxWaitMs= */ 0));
    long token = scenario.produce(A, Acks.ALL, "7");
    scenario.completeWrite(A);
    assertEquals(6, a.highWatermark());

    long deadline = a.core.nextDeadline(scenario.now());
    scenario.advanceMs((deadline - scenario.now()) / ReplicaScenario.MS + 1);

    assertThat(deadline).isLessThanOrEqualTo(scenario.now());
    assertEquals(7, a.highWatermark());
    assertEquals(ErrorCode.NONE, scenario.produceResponse(token).error());
  }

  @Test
  void a_follower_with_a_small_lag_does_not_queue_behind_those_with_a_large_lag() {
    CatchUpScheduler far = new CatchUpScheduler(1);
    b.throttle = throttle(new TokenBucket(0), new TokenBucket(0), far, turns);
    far.requestTurn(OTHER, scenario.now());
    lead();
    completeFetch();

    assertFalse(isOffsetsOnly(fetched()));
  }

  @Test
  void a_follower_with_a_large_lag_waits_in_the_queue_for_large_lags() {
    CatchUpScheduler far = new CatchUpScheduler(1);
    b.throttle = throttle(new TokenBucket(0), new TokenBucket(0), far, turns);
    far.requestTurn(OTHER, scenario.now());
    a.inEpoch(0)
        .withBatchUpTo(4 + CatchUpThrottle.SMALL_LAG_RECORDS)
        .withHighWatermark(4 + CatchUpThrottle.SMALL_LAG_RECORDS);
    lead();
    completeFetch();

    assertTrue(scenario.network.isEmpty());
    assertTrue(otherGetsTurn());
  }

  @Test
  void a_rate_limited_follower_keeps_its_catch_up_turn() {
    TokenBucket bucket = new TokenBucket(1);
    b.throttle = throttle(new TokenBucket(0), bucket, new CatchUpScheduler(1), turns);
    lead();
    scenario.deliver(interceptFetch());
    bucket.consume(60, scenario.now());
    scenario.deliver(interceptResponse());
    for (int second = 0; second < 15; second++) {
      scenario.advanceMs(1_000);
    }

    assertTrue(scenario.network.isEmpty());
    assertFalse(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_when_the_replica_is_closed() {
    lead();
    completeFetch();
    assertFalse(otherGetsTurn());

    b.core.close();

    assertTrue(otherGetsTurn());
  }

  @Test
  void empty_responses_do_not_increase_the_fetch_wait_of_a_lagging_follower() {
    lead();
    completeFetch();
    for (int i = 0; i < 5; i++) {
      scenario.deliver(interceptFetch());
      long id = interceptResponse().requestId();
      scenario.input(
          B,
          new ResponseReceived(
              id,
              FetchResponse.of(
                  /* highWatermark= */ 3, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 1)));
    }

    assertEquals(ReplicaSettings.DEFAULT.fetchMaxWaitMs(), fetched().maxWaitMs());
  }

  @Test
  void a_follower_added_to_the_isr_needs_no_catch_up_turn() {
    otherGetsTurn();
    lead();
    completeFetch();
    assertTrue(scenario.network.isEmpty());

    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.advanceMs(0);

    assertFalse(isOffsetsOnly(fetched()));
    turns.releaseTurn(OTHER);
    assertTrue(otherGetsTurn(), "it does not wait in the queue either");
  }

  @Test
  void the_catch_up_turn_is_released_when_the_log_fails() {
    lead();
    completeFetch();
    assertFalse(otherGetsTurn());

    scenario.input(B, new ReplicaInput.LogFailed());

    assertTrue(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_when_a_fetch_times_out() {
    lead();
    completeFetch();
    interceptFetch();
    assertFalse(otherGetsTurn());

    scenario.advanceMs(3_000);

    assertTrue(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_on_a_fetch_error() {
    fetchFails(FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, A, 1));

    assertTrue(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_when_the_leader_has_a_newer_epoch() {
    fetchFails(FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, A, 2));

    assertTrue(otherGetsTurn());
  }

  private void fetchFails(FetchResponse failed) {
    lead();
    completeFetch();
    scenario.deliver(interceptFetch());
    assertFalse(otherGetsTurn());
    turns.releaseTurn(OTHER);
    long id = interceptResponse().requestId();
    scenario.input(B, new ResponseReceived(id, failed));
  }

  @Test
  void an_expired_catch_up_turn_is_released_between_two_fetches() {
    for (int i = 0; i < 100; i++) {
      a.inEpoch(0).withBatch("x".repeat(100_000));
    }
    a.withHighWatermark(103);
    lead();
    scenario.pauseDisks();
    completeFetch();
    completeFetch();
    assertTrue(b.disk.isWriting());
    assertFalse(otherGetsTurn());
    Packet ahead = interceptFetch();
    scenario.advanceMs(6_000);
    assertTrue(scenario.network.isEmpty());
    scenario.deliver(ahead);
    scenario.deliver(interceptResponse());

    scenario.completeWrite(B);

    assertTrue(otherGetsTurn(), "the turn has lasted for long enough");
  }

  private static ReplicationThrottle throttle(
      TokenBucket out, TokenBucket in, CatchUpScheduler far, CatchUpScheduler near) {
    var compactionPermit = new CompactionPermit(CompactionSizes.DEFAULT);
    return new ReplicationThrottle(
        out,
        in,
        far,
        near,
        new CatchUpScheduler(1),
        new CatchUpScheduler(1),
        compactionPermit,
        new TokenBucket(0),
        new FetchRetryPacer());
  }

  private static boolean isOffsetsOnly(FetchRequest request) {
    return ((Fetcher.Follower) request.fetcher()).offsetsOnly();
  }
}
