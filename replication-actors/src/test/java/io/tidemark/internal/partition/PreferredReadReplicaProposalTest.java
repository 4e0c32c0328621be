package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which replica a leader sends a reader to (KIP-392). */
class PreferredReadReplicaProposalTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);

  @BeforeEach
  void racks() {
    scenario.replica(A).rack = "east";
    scenario.replica(B).rack = "west";
    scenario.replica(C).rack = "west";
    scenario.replica(A).inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.pauseController();
  }

  /** Followers fetch only by the test's hand. */
  private void leadAlone(Integer... isr) {
    scenario.elect(A, /* leaderEpoch= */ 1, isr);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
  }

  private FetchResponse read(long offset, String rack) {
    FetchRequest request =
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ 1,
            offset,
            /* maxWaitMs= */ 0,
            /* maxBytes= */ 1 << 20);
    return scenario.fetch(
        A, request.withFetcher(new Fetcher.Consumer(rack, IsolationLevel.READ_UNCOMMITTED)));
  }

  @Test
  void a_consumer_is_redirected_to_the_most_caught_up_isr_member_in_its_rack() {
    leadAlone(A, B, C);
    scenario.fetchAs(B, A, /* offset= */ 8, /* lastEpoch= */ 0);
    scenario.fetchAs(C, A, /* offset= */ 9, /* lastEpoch= */ 0);

    FetchResponse response = read(5, "west");

    assertEquals(C, response.preferredReadReplica());
    assertFalse(response.records().hasRemaining());
  }

  @Test
  void the_leader_serves_consumers_in_its_own_rack_without_a_rack_or_in_a_rack_without_replicas() {
    leadAlone(A, B, C);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    for (String rack : new String[] {"east", "", "north"}) {
      FetchResponse response = read(5, rack);
      assertEquals(-1, response.preferredReadReplica());
      assertTrue(response.records().hasRemaining());
    }
  }

  @Test
  void a_replica_that_is_not_in_sync_is_not_proposed() {
    leadAlone(A);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertEquals(-1, read(5, "west").preferredReadReplica());
  }

  @Test
  void a_replica_whose_broker_is_fenced_is_not_proposed() {
    scenario.replica(B).eligible = false;
    leadAlone(A, B);
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    assertEquals(-1, read(5, "west").preferredReadReplica());
  }

  @Test
  void a_replica_whose_log_does_not_hold_the_offset_is_not_proposed() {
    leadAlone(A, B);
    assertEquals(-1, read(5, "west").preferredReadReplica());
    scenario.fetchAs(B, A, /* offset= */ 4, /* lastEpoch= */ 0);

    assertEquals(-1, read(5, "west").preferredReadReplica());
    assertEquals(B, read(4, "west").preferredReadReplica());
  }

  @Test
  void a_replica_whose_log_starts_after_the_fetch_offset_is_not_proposed() {
    scenario.replica(B).inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.replica(B).with(new LogStartAdvanced(6));
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.settle();

    assertEquals(-1, read(5, "west").preferredReadReplica());
    assertEquals(B, read(6, "west").preferredReadReplica());
  }

  /** How long, in ms, until B knows that a record is committed which followed another at once. */
  private int newsReachBAfter() {
    scenario.settle();
    scenario.produce(A, Acks.ALL, "first");
    scenario.runUntilIdle();
    scenario.produce(A, Acks.ALL, "second");
    scenario.runUntilIdle();
    int waited = 0;
    while (scenario.replica(B).highWatermark() < scenario.replica(A).highWatermark()) {
      scenario.advanceMs(1);
      scenario.runUntilIdle();
      waited++;
    }
    return waited;
  }

  @Test
  void a_follower_that_serves_readers_learns_of_commits_sooner() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B, C);
    int withoutReaders = newsReachBAfter();

    scenario.fetch(
        B,
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ 1,
            /* offset= */ 10,
            /* maxWaitMs= */ 0,
            /* maxBytes= */ 1 << 20));
    int withReaders = newsReachBAfter();

    assertEquals(List.of(100, 5), List.of(withoutReaders, withReaders));
  }
}
