package io.tidemark.internal.partition;

import io.tidemark.common.Acks;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Scenarios without assertions, which only the production checks can fail. {@code ProtocolBugsTest}
 * runs them again with deliberate bugs.
 */
class UncheckedPartitionScenariosTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C).minInsync(2);

  @Test
  void an_isolated_follower_causes_no_violation() {
    lead(A, B, C);
    scenario.isolate(C);
    produceAndRead();
  }

  @Test
  void a_silent_follower_causes_no_violation() {
    scenario.isolate(C);
    lead(A, B, C);
    produceAndRead();
  }

  @Test
  void too_few_in_sync_replicas_cause_no_violation() {
    scenario.pauseController();
    lead(A);
    produceAndRead();
  }

  @Test
  void a_pending_isr_proposal_causes_no_violation() {
    scenario.pauseController();
    lead(A, B);
    scenario.isolate(C);
    scenario.advanceMs(2L * ReplicaSettings.DEFAULT.requestTimeoutMs());
    produceAndRead();
  }

  @Test
  void a_follower_that_catches_up_causes_no_violation() {
    scenario.replica(A).withBatch("old");
    scenario.isolate(B);
    lead(A, B);
  }

  @Test
  void a_follower_that_fetches_ahead_causes_no_violation() {
    scenario
        .replica(A)
        .withBatch("x".repeat(ReplicaSettings.DEFAULT.fetchMaxBytes()))
        .withBatch("last")
        .withHighWatermark(2);
    lead(A, B, C);
  }

  @Test
  void diverged_logs_cause_no_violation() {
    for (int id : List.of(A, B, C)) {
      scenario
          .replica(id)
          .withBatch("known to be committed")
          .withHighWatermark(1)
          .withBatch("committed");
    }
    scenario.replica(A).withBatch("on A and B").inEpoch(2).withBatch("only on A");
    scenario.replica(B).withBatch("on A and B").withBatch("only on B");
    scenario.replica(C).inEpoch(1).withBatch("only on C");
    lead(A, B, C);
  }

  @Test
  void a_leader_whose_disk_lost_committed_records_causes_no_violation() {
    scenario.replica(A).withBatch("kept");
    scenario.replica(B).withBatch("kept").withBatch("lost").withHighWatermark(2);
    lead(A, B, C);
    scenario.electUncleanly(A, /* leaderEpoch= */ 4);
    scenario.settle();
  }

  @Test
  void an_in_sync_follower_whose_disk_lost_committed_records_causes_no_violation() {
    lead(A, B, C);
    produceAndRead();
    scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ -1);
    produceAndRead();
  }

  @Test
  void extreme_offsets_and_epochs_in_requests_cause_no_violation() {
    lead(A, B, C);
    for (long offset : List.of(Long.MIN_VALUE, -1L, 0L, 1L, Long.MAX_VALUE)) {
      produceAndRead();
      for (int epoch :
          List.of(Integer.MIN_VALUE, -1, 0, scenario.state().leaderEpoch(), Integer.MAX_VALUE)) {
        scenario.fetchAs(B, A, offset, epoch);
      }
      scenario.read(A, offset, /* maxWaitMs= */ 0);
      scenario.read(B, offset, /* maxWaitMs= */ 0);
      scenario.deleteBefore(A, offset);
    }
    scenario.settle();
  }

  private void lead(Integer... isr) {
    scenario.elect(A, /* leaderEpoch= */ 3, isr);
    scenario.settle();
  }

  private void produceAndRead() {
    scenario.produce(A, Acks.LEADER, "first");
    scenario.produce(A, Acks.ALL, "second");
    scenario.settle();
    scenario.read(A, /* offset= */ 0, /* maxWaitMs= */ 0);
  }
}
