package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput.ResponseReceived;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower that is behind what is committed: it fetches on while its disk is busy. */
class FetchAheadTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int RECORD = 1_000;

  /** An answer holds one batch. */
  private final ReplicaScenario scenario =
      new ReplicaScenario(
          new ReplicaSettingsBuilder().oneBatchPerFetch().pendingMaxBytes(1 << 20).build(), A, B);

  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  @BeforeEach
  void tenCommittedBatches() {
    for (int i = 0; i < 10; i++) {
      a.inEpoch(0).withBatch("x".repeat(RECORD));
    }
    a.withHighWatermark(10);
  }

  /** A leads alone; B has nothing, and its first answer is being written. */
  private void begin() {
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.completeWrite(A);
    scenario.pauseDisks();
    fetchLeaderOffsets();
    scenario.deliver(interceptFetch());
    scenario.deliver(interceptResponse());
    assertTrue(b.disk.isWriting());
    assertEquals(0, b.endOffset());
  }

  private void fetchLeaderOffsets() {
    scenario.deliver(interceptFetch());
    scenario.deliver(interceptResponse());
  }

  private Packet interceptFetch() {
    return scenario.intercept(p -> p.from() == B && p.isRequest(FetchRequest.class));
  }

  private Packet interceptResponse() {
    return scenario.intercept(p -> p.to() == B && p.isResponse(FetchResponse.class));
  }

  private static FetchRequest requestIn(Packet packet) {
    return packet.fetch();
  }

  private static Packet withResponse(Packet original, FetchResponse response) {
    long requestId = original.requestId();
    return new Packet(original.from(), original.to(), new ResponseReceived(requestId, response));
  }

  @Test
  void a_follower_fetches_ahead_of_its_append_and_acknowledges_only_durable_records() {
    begin();

    FetchRequest first = requestIn(interceptFetch());
    scenario.completeWrite(B);

    assertEquals(1, first.fetchOffset());
    assertEquals(0, ackOffsetOf(first));
    assertEquals(0, first.lastFetchedEpoch());
    assertEquals(0, first.maxWaitMs());
    assertTrue(scenario.network.isEmpty(), "one request at a time");
  }

  @Test
  void a_fetch_response_that_arrives_during_a_write_is_appended_after_that_write() {
    begin();
    scenario.deliver(interceptFetch());
    scenario.deliver(interceptResponse());
    assertEquals(0, b.endOffset());
    assertTrue(scenario.network.isEmpty());

    scenario.completeWrite(B);

    assertEquals(1, b.endOffset());
    assertTrue(b.disk.isWriting());
    FetchRequest next = requestIn(interceptFetch());
    assertEquals(2, next.fetchOffset());
    assertEquals(1, ackOffsetOf(next));
  }

  @Test
  void a_fetch_response_that_arrives_while_the_disk_is_idle_is_appended_at_once() {
    begin();
    scenario.deliver(interceptFetch());
    scenario.completeWrite(B);
    assertFalse(b.disk.isWriting());

    scenario.deliver(interceptResponse());
    scenario.completeWrite(B);

    assertEquals(2, b.endOffset());
  }

  @Test
  void a_follower_stops_fetching_ahead_at_the_high_watermark_and_then_acknowledges_everything() {
    begin();
    while (b.endOffset() < 9) {
      scenario.deliver(interceptFetch());
      scenario.deliver(interceptResponse());
      scenario.completeWrite(B);
    }
    assertTrue(b.disk.isWriting());
    assertTrue(scenario.network.isEmpty());

    scenario.completeWrite(B);

    FetchRequest last = requestIn(interceptFetch());
    assertEquals(10, last.fetchOffset());
    assertEquals(10, ackOffsetOf(last));
    assertEquals(500, last.maxWaitMs());
  }

  @Test
  void an_in_sync_follower_does_not_fetch_ahead_of_its_write() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.resumeDisks();
    scenario.settle();
    scenario.pauseDisks();
    scenario.produce(A, Acks.ALL, "1");
    scenario.completeWrite(A);
    scenario.produce(A, Acks.ALL, "2");
    scenario.runUntilIdle();

    assertTrue(b.disk.isWriting());
    assertEquals(10, b.endOffset());
    assertTrue(scenario.network.isEmpty());
  }

  @Test
  void fetched_but_unwritten_records_do_not_bring_a_follower_into_the_isr() {
    begin();
    scenario.deliver(interceptFetch());
    scenario.deliver(interceptResponse());

    scenario.runUntilIdle();

    assertTrue(scenario.proposals.isEmpty());
    assertEquals(1, scenario.state().isr().size());
    scenario.resumeDisks();
    scenario.settle();
    assertEquals(2, scenario.state().isr().size());
    assertEquals(a.log(), b.log());
  }

  @Test
  void a_lost_fetch_is_retried_only_after_the_pending_write_completes() {
    begin();
    interceptFetch();
    scenario.advanceMs(5_000);
    assertTrue(scenario.network.isEmpty(), "the log is still being written");

    scenario.completeWrite(B);
    scenario.advanceMs(1);

    FetchRequest again = requestIn(interceptFetch());
    assertEquals(1, again.fetchOffset());
    assertEquals(1, ackOffsetOf(again));
  }

  @Test
  void a_fetch_error_is_handled_after_the_pending_write_completes() {
    begin();
    scenario.deliver(interceptFetch());
    FetchResponse failed = FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, A, 1);
    scenario.deliver(withResponse(interceptResponse(), failed));
    assertTrue(scenario.network.isEmpty());

    scenario.completeWrite(B);

    assertTrue(
        scenario.network.stream().anyMatch(p -> p.isRequest(OffsetsForLeaderEpochRequest.class)));
    scenario.resumeDisks();
    scenario.settle();
    assertEquals(a.log(), b.log());
  }

  @Test
  void the_log_is_not_truncated_while_a_write_is_pending() {
    scenario.uncleanEpoch = 1;
    begin();
    scenario.deliver(interceptFetch());
    FetchResponse diverging =
        FetchResponse.of(/* highWatermark= */ 10, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 1)
            .divergingAt(0, 0);
    scenario.deliver(withResponse(interceptResponse(), diverging));

    scenario.completeWrite(B);
    assertTrue(b.disk.isWriting());
    scenario.completeWrite(B);

    assertEquals(0, b.endOffset());
  }

  @Test
  void a_buffered_response_from_an_earlier_leader_epoch_is_dropped() {
    begin();
    scenario.deliver(interceptFetch());
    scenario.deliver(interceptResponse());

    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.completeWrite(B);

    assertEquals(1, b.endOffset());
    assertFalse(b.disk.isWriting());
    FetchRequest repeatedFetch = requestIn(interceptFetch());
    assertEquals(1, ackOffsetOf(repeatedFetch));
    assertEquals(2, repeatedFetch.leaderEpoch());
  }

  @Test
  void a_throttled_follower_does_not_fetch_ahead() {
    b.throttle = ReplicationThrottle.create(RECORD / 2, 2);
    begin();

    assertTrue(scenario.network.isEmpty());
  }

  @Test
  void an_empty_response_to_a_fetch_ahead_does_not_increase_the_next_max_wait() {
    begin();
    scenario.deliver(interceptFetch());
    FetchResponse empty =
        FetchResponse.of(/* highWatermark= */ 1, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 1);
    scenario.deliver(withResponse(interceptResponse(), empty));

    scenario.completeWrite(B);

    assertEquals(500, requestIn(interceptFetch()).maxWaitMs());
  }

  private static long ackOffsetOf(FetchRequest request) {
    return ((Fetcher.Follower) request.fetcher()).ackOffset();
  }
}
