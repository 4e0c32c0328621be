package io.tidemark.internal.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fetches that wait at a leader. */
class DelayedFetchesTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);

  @BeforeEach
  void lead() {
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
  }

  private long fetch(int follower, long offset, long highWatermark) {
    return fetch(follower, offset, highWatermark, /* minBytes= */ 1);
  }

  private long fetch(int follower, long offset, long highWatermark, int minBytes) {
    return fetch(follower, offset, highWatermark, minBytes, /* hasWaitingConsumers= */ false);
  }

  private long fetch(
      int follower, long offset, long highWatermark, int minBytes, boolean hasWaitingConsumers) {
    FetchRequest any =
        scenario.followerFetchRequest(follower, offset, /* lastEpoch= */ 0, /* maxWaitMs= */ 500);
    var fetcher =
        new Fetcher.Follower(
            follower,
            ((Fetcher.Follower) any.fetcher()).brokerEpoch(),
            /* directoryId= */ null,
            offset,
            /* logStartOffset= */ 0,
            highWatermark,
            /* parked= */ false,
            hasWaitingConsumers,
            /* offsetsOnly= */ false);
    return scenario.sendRequest(
        A,
        new FetchRequest(
            fetcher,
            any.partition(),
            any.leaderEpoch(),
            offset,
            any.lastFetchedEpoch(),
            any.maxWaitMs(),
            minBytes,
            any.maxBytes()));
  }

  private void append(String value) {
    scenario.produce(A, Acks.LEADER, value);
    scenario.runUntilIdle();
  }

  @Test
  void a_waiting_follower_fetch_gets_a_record_before_the_leader_has_flushed_it() {
    long waiting = fetch(B, /* offset= */ 0, /* highWatermark= */ 0);
    assertNull(scenario.fetchResponse(waiting));

    scenario.produce(A, Acks.LEADER, "m");

    assertTrue(scenario.fetchResponse(waiting).records().hasRemaining());
    assertEquals(0, scenario.fetchResponse(waiting).highWatermark());
  }

  @Test
  void a_fetch_waits_until_min_bytes_are_available() {
    long waiting = fetch(B, /* offset= */ 0, /* highWatermark= */ 0, /* minBytes= */ 200);
    append("short");
    assertNull(scenario.fetchResponse(waiting));

    append("x".repeat(200));

    assertTrue(scenario.fetchResponse(waiting).records().hasRemaining());
  }

  @Test
  void a_fetch_returns_the_available_records_when_its_max_wait_expires() {
    long waiting = fetch(B, /* offset= */ 0, /* highWatermark= */ 0, /* minBytes= */ 200);
    append("short");

    scenario.advanceMs(500);

    assertTrue(scenario.fetchResponse(waiting).records().hasRemaining());
  }

  @Test
  void a_new_fetch_from_a_follower_completes_its_previous_fetch_without_records() {
    long older = fetch(B, /* offset= */ 0, /* highWatermark= */ 0);
    long newer = fetch(B, /* offset= */ 0, /* highWatermark= */ 0);
    assertFalse(scenario.fetchResponse(older).records().hasRemaining());
    assertNull(scenario.fetchResponse(newer));

    append("m");

    assertTrue(scenario.fetchResponse(newer).records().hasRemaining());
  }

  @ParameterizedTest
  @CsvSource({"true, 1, 5", "false, 1, 100", "false, 0, 100"})
  void a_new_high_watermark_is_sent_at_once_and_further_updates_are_rate_limited(
      boolean hasWaitingConsumers, int minBytes, int millis) {
    append("m0");
    append("m1");
    long first = fetch(B, /* offset= */ 2, /* highWatermark= */ 0, minBytes, hasWaitingConsumers);
    assertNull(scenario.fetchResponse(first));
    fetch(C, /* offset= */ 1, /* highWatermark= */ 0);
    assertEquals(1, scenario.fetchResponse(first).highWatermark());

    long second = fetch(B, /* offset= */ 2, /* highWatermark= */ 1, minBytes, hasWaitingConsumers);
    fetch(C, /* offset= */ 2, /* highWatermark= */ 1);
    assertNull(scenario.fetchResponse(second));
    assertThat(scenario.replica(A).core.nextDeadline(scenario.now()))
        .isLessThanOrEqualTo(scenario.now() + millis * ReplicaScenario.MS);
    scenario.advanceMs(millis - 1);
    assertNull(scenario.fetchResponse(second));
    scenario.advanceMs(1);

    assertEquals(2, scenario.fetchResponse(second).highWatermark());
    assertFalse(scenario.fetchResponse(second).records().hasRemaining());
  }

  @Test
  void under_steady_writes_the_high_watermark_travels_only_with_records() {
    append("m0");
    fetch(B, /* offset= */ 1, /* highWatermark= */ 0);
    fetch(C, /* offset= */ 1, /* highWatermark= */ 0);
    long known = 1;

    for (int end = 2; end < 12; end++) {
      append("m");
      FetchResponse records = scenario.fetchResponse(fetch(B, end - 1, known));
      assertTrue(records.records().hasRemaining());
      known = records.highWatermark();
      long waiting = fetch(B, end, known);
      fetch(C, end, end);
      scenario.advanceMs(30);

      assertNull(scenario.fetchResponse(waiting), "an answer without records at offset " + end);
    }
  }

  @Test
  void after_the_last_write_the_follower_learns_the_high_watermark_within_the_interval() {
    append("m0");
    fetch(B, /* offset= */ 1, /* highWatermark= */ 1);
    fetch(C, /* offset= */ 1, /* highWatermark= */ 1);
    append("m1");
    assertEquals(
        1,
        scenario.fetchResponse(fetch(B, /* offset= */ 1, /* highWatermark= */ 0)).highWatermark());
    long waiting = fetch(B, /* offset= */ 2, /* highWatermark= */ 1);
    fetch(C, /* offset= */ 2, /* highWatermark= */ 2);

    scenario.advanceMs(99);
    assertNull(scenario.fetchResponse(waiting));
    scenario.advanceMs(1);

    assertEquals(2, scenario.fetchResponse(waiting).highWatermark());
  }

  @Test
  void records_do_not_delay_the_high_watermark_for_a_follower_with_readers() {
    append("m0");
    fetch(
        B,
        /* offset= */ 1,
        /* highWatermark= */ 1,
        /* minBytes= */ 1,
        /* hasWaitingConsumers= */ true);
    fetch(C, /* offset= */ 1, /* highWatermark= */ 1);
    scenario.advanceMs(5);
    append("m1");
    assertEquals(
        1,
        scenario
            .fetchResponse(
                fetch(
                    B,
                    /* offset= */ 1,
                    /* highWatermark= */ 0,
                    /* minBytes= */ 1,
                    /* hasWaitingConsumers= */ true))
            .highWatermark());
    long waiting =
        fetch(
            B,
            /* offset= */ 2,
            /* highWatermark= */ 1,
            /* minBytes= */ 1,
            /* hasWaitingConsumers= */ true);

    fetch(C, /* offset= */ 2, /* highWatermark= */ 2);

    assertEquals(2, scenario.fetchResponse(waiting).highWatermark());
  }

  @Test
  void records_with_an_unchanged_high_watermark_do_not_delay_the_next_update() {
    append("m0");
    assertEquals(
        0,
        scenario.fetchResponse(fetch(B, /* offset= */ 0, /* highWatermark= */ 0)).highWatermark());
    long waiting = fetch(B, /* offset= */ 1, /* highWatermark= */ 0);

    fetch(C, /* offset= */ 1, /* highWatermark= */ 0);

    assertEquals(1, scenario.fetchResponse(waiting).highWatermark());
  }

  @Test
  void a_waiting_fetch_fails_when_leadership_ends_and_does_not_name_the_old_leader() {
    long waiting = fetch(B, /* offset= */ 0, /* highWatermark= */ 0);

    scenario.elect(C, /* leaderEpoch= */ 1, C);

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.fetchResponse(waiting).error());
    assertEquals(-1, scenario.fetchResponse(waiting).currentLeader().leaderId());
  }

  @Test
  void a_waiting_consumer_fetch_completes_when_the_high_watermark_advances() {
    long waiting = scenario.read(A, /* offset= */ 0, /* maxWaitMs= */ 500);
    append("m");
    assertNull(scenario.fetchResponse(waiting));

    fetch(B, /* offset= */ 1, /* highWatermark= */ 0);
    fetch(C, /* offset= */ 1, /* highWatermark= */ 0);

    assertTrue(scenario.fetchResponse(waiting).records().hasRemaining());
  }

  @Test
  void fetches_are_rejected_until_the_start_of_the_leader_epoch_is_flushed() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B, C);

    assertEquals(
        ErrorCode.UNKNOWN_LEADER_EPOCH,
        scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ -1).error());
  }

  @Test
  void a_non_leader_rejects_a_fetch_with_a_mismatched_leader_epoch_with_the_epoch_error() {
    scenario.elect(C, /* leaderEpoch= */ 2, C);

    FetchRequest newer =
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ 3,
            /* offset= */ 0,
            /* maxWaitMs= */ 0,
            /* maxBytes= */ 1);
    FetchRequest older =
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ 1,
            /* offset= */ 0,
            /* maxWaitMs= */ 0,
            /* maxBytes= */ 1);

    assertEquals(ErrorCode.UNKNOWN_LEADER_EPOCH, scenario.fetch(A, newer).error());
    assertEquals(ErrorCode.FENCED_LEADER_EPOCH, scenario.fetch(A, older).error());
  }

  @Test
  void a_consumer_that_asks_for_zero_bytes_gets_the_first_batch() {
    append("m");
    fetch(B, /* offset= */ 1, /* highWatermark= */ 0);
    fetch(C, /* offset= */ 1, /* highWatermark= */ 0);

    FetchRequest request =
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ 0,
            /* offset= */ 0,
            /* maxWaitMs= */ 0,
            /* maxBytes= */ 0);

    assertTrue(scenario.fetch(A, request).records().hasRemaining());
  }
}
