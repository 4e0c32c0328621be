package io.tidemark.internal.replication.follower;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.compaction.CleanerSizes;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replica.ScenarioReplica;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaInput.Answered;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.CleanerPermit;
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
    scenario.persisted(A);
  }

  private boolean otherGetsTurn() {
    return turns.opensAt(OTHER, scenario.now()) <= scenario.now();
  }

  private FetchRequest fetched() {
    return fetch().fetch();
  }

  private Packet fetch() {
    return scenario.intercept(p -> p.from() == B && p.asks(FetchRequest.class));
  }

  private Packet answer() {
    return scenario.intercept(p -> p.to() == B && p.answers(FetchResponse.class));
  }

  private FetchRequest fetchAndAnswer() {
    Packet fetch = fetch();
    scenario.deliver(fetch);
    scenario.deliver(answer());
    return fetch.fetch();
  }

  @Test
  void a_follower_checks_its_lag_before_it_takes_a_catch_up_turn() {
    lead();

    FetchRequest first = fetchAndAnswer();
    assertTrue(isOffsetsOnly(first));
    assertEquals(0, first.maxWaitMs());
    assertFalse(b.disk.isWriting());
    FetchRequest second = fetchAndAnswer();

    assertEquals(ReplicaSettings.DEFAULT.fetchMaxBytes(), second.maxBytes());
    assertFalse(otherGetsTurn());
    scenario.persisted(B);
    assertTrue(otherGetsTurn(), "what is committed is here");
    assertEquals(3, b.end());
  }

  @Test
  void a_follower_does_not_fetch_while_another_replica_has_the_catch_up_turn() {
    otherGetsTurn();
    lead();
    fetchAndAnswer();
    scenario.pass(100);
    assertTrue(scenario.network.isEmpty());

    turns.leave(OTHER);
    scenario.pass(100);

    assertFalse(isOffsetsOnly(fetched()));
  }

  @Test
  void
      a_late_fetch_response_is_applied_even_after_the_catch_up_turn_has_passed_to_another_replica() {
    lead();
    fetchAndAnswer();
    scenario.deliver(fetch());
    Packet late = answer();
    for (int passed = 0; passed < 4_000; passed += 50) {
      otherGetsTurn();
      scenario.pass(50);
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
    fetchAndAnswer();
    scenario.settle();

    assertEquals(a.log(), b.log());
    assertEquals(2, scenario.state().isr().size());
  }

  /** The high watermark now waits for this follower, so waiting for a turn would delay commits. */
  @Test
  void a_follower_that_caught_up_once_needs_no_turn_when_it_lags_again() {
    lead();
    fetchAndAnswer();
    fetchAndAnswer();
    for (int i = 0; i < 3; i++) {
      scenario.produce(A, Acks.ALL, "x".repeat(500_000));
      scenario.persisted(A);
    }
    scenario.persisted(B);
    assertTrue(otherGetsTurn());

    fetchAndAnswer();
    scenario.persisted(B);
    assertThat(b.end()).isLessThan(a.highWatermark());
    fetchAndAnswer();
    scenario.persisted(B);
    scenario.settle();

    assertEquals(2, scenario.state().isr().size());
    long acknowledged = scenario.produce(A, Acks.ALL, "new");
    scenario.settle();
    assertEquals(ErrorCode.NONE, scenario.answerTo(acknowledged).error());
  }

  /**
   * The follower reaches the log end of its previous fetch, so it counts as caught up for a while.
   */
  @Test
  void
      a_joining_follower_that_stops_fetching_holds_back_the_high_watermark_only_until_a_deadline() {
    lead();
    scenario.crash(B);
    scenario.ask(A, scenario.request(B, /* offset= */ 0, /* lastEpoch= */ -1, /* maxWaitMs= */ 0));
    for (int i = 4; i <= 6; i++) {
      scenario.produce(A, Acks.ALL, String.valueOf(i));
      scenario.persisted(A);
    }
    scenario.ask(A, scenario.request(B, /* offset= */ 3, /* lastEpoch= */ 0, /* maxWaitMs= */ 0));
    long token = scenario.produce(A, Acks.ALL, "7");
    scenario.persisted(A);
    assertEquals(6, a.highWatermark());

    long deadline = a.core.nextDeadline(scenario.now());
    scenario.pass((deadline - scenario.now()) / ReplicaScenario.MS + 1);

    assertThat(deadline).isLessThanOrEqualTo(scenario.now());
    assertEquals(7, a.highWatermark());
    assertEquals(ErrorCode.NONE, scenario.answerTo(token).error());
  }

  @Test
  void a_follower_with_a_small_lag_does_not_queue_behind_those_with_a_large_lag() {
    CatchUpScheduler far = new CatchUpScheduler(1);
    b.throttle = throttle(new TokenBucket(0), new TokenBucket(0), far, turns);
    far.opensAt(OTHER, scenario.now());
    lead();
    fetchAndAnswer();

    assertFalse(isOffsetsOnly(fetched()));
  }

  @Test
  void a_follower_with_a_large_lag_waits_in_the_queue_for_large_lags() {
    CatchUpScheduler far = new CatchUpScheduler(1);
    b.throttle = throttle(new TokenBucket(0), new TokenBucket(0), far, turns);
    far.opensAt(OTHER, scenario.now());
    a.inEpoch(0)
        .withBatchUpTo(4 + CatchUpThrottle.NEAR_RECORDS)
        .withHighWatermark(4 + CatchUpThrottle.NEAR_RECORDS);
    lead();
    fetchAndAnswer();

    assertTrue(scenario.network.isEmpty());
    assertTrue(otherGetsTurn());
  }

  @Test
  void a_rate_limited_follower_keeps_its_catch_up_turn() {
    TokenBucket bucket = new TokenBucket(1);
    b.throttle = throttle(new TokenBucket(0), bucket, new CatchUpScheduler(1), turns);
    lead();
    scenario.deliver(fetch());
    bucket.take(60, scenario.now());
    scenario.deliver(answer());
    for (int second = 0; second < 15; second++) {
      scenario.pass(1_000);
    }

    assertTrue(scenario.network.isEmpty());
    assertFalse(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_when_the_replica_is_closed() {
    lead();
    fetchAndAnswer();
    assertFalse(otherGetsTurn());

    b.core.close();

    assertTrue(otherGetsTurn());
  }

  @Test
  void empty_responses_do_not_increase_the_fetch_wait_of_a_lagging_follower() {
    lead();
    fetchAndAnswer();
    for (int i = 0; i < 5; i++) {
      scenario.deliver(fetch());
      long id = answer().requestId();
      scenario.input(B, new Answered(id, FetchResponse.of(/* highWatermark= */ 3, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 1)));
    }

    assertEquals(ReplicaSettings.DEFAULT.fetchMaxWaitMs(), fetched().maxWaitMs());
  }

  @Test
  void a_follower_added_to_the_isr_needs_no_catch_up_turn() {
    otherGetsTurn();
    lead();
    fetchAndAnswer();
    assertTrue(scenario.network.isEmpty());

    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.pass(0);

    assertFalse(isOffsetsOnly(fetched()));
    turns.leave(OTHER);
    assertTrue(otherGetsTurn(), "it does not wait in the queue either");
  }

  @Test
  void the_catch_up_turn_is_released_when_the_log_fails() {
    lead();
    fetchAndAnswer();
    assertFalse(otherGetsTurn());

    scenario.input(B, new ReplicaInput.LogFailed());

    assertTrue(otherGetsTurn());
  }

  @Test
  void the_catch_up_turn_is_released_when_a_fetch_times_out() {
    lead();
    fetchAndAnswer();
    fetch();
    assertFalse(otherGetsTurn());

    scenario.pass(3_000);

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
    fetchAndAnswer();
    scenario.deliver(fetch());
    assertFalse(otherGetsTurn());
    turns.leave(OTHER);
    long id = answer().requestId();
    scenario.input(B, new Answered(id, failed));
  }

  @Test
  void an_expired_catch_up_turn_is_released_between_two_fetches() {
    for (int i = 0; i < 100; i++) {
      a.inEpoch(0).withBatch("x".repeat(100_000));
    }
    a.withHighWatermark(103);
    lead();
    scenario.holdDisks();
    fetchAndAnswer();
    fetchAndAnswer();
    assertTrue(b.disk.isWriting());
    assertFalse(otherGetsTurn());
    Packet ahead = fetch();
    scenario.pass(6_000);
    assertTrue(scenario.network.isEmpty());
    scenario.deliver(ahead);
    scenario.deliver(answer());

    scenario.persisted(B);

    assertTrue(otherGetsTurn(), "the turn has lasted for long enough");
  }

  private static ReplicationThrottle throttle(
      TokenBucket out, TokenBucket in, CatchUpScheduler far, CatchUpScheduler near) {
    var cleaner = new CleanerPermit(CleanerSizes.DEFAULT);
    return new ReplicationThrottle(
        out,
        in,
        far,
        near,
        new CatchUpScheduler(1),
        cleaner,
        new TokenBucket(0),
        new FetchRetryPacer());
  }

  private static boolean isOffsetsOnly(FetchRequest request) {
    return ((Fetcher.Follower) request.fetcher()).offsetsOnly();
  }
}
