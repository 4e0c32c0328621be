package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * B was far behind when A, the last in-sync replica, died, and leads by an unclean election. A
 * comes back with a log that starts behind the offset where B began.
 */
class UncleanHistoryTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  private void writeAsUncleanLeader(int records) {
    scenario.electUncleanly(B, /* leaderEpoch= */ 1);
    scenario.crash(A);
    scenario.settle();
    for (int i = 0; i < records; i++) {
      long token = scenario.produce(B, Acks.ALL, "new" + i);
      scenario.settle();
      assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    }
  }

  private void failOverToA() {
    scenario.restart(A);
    scenario.settle();
    assertTrue(scenario.state().isr().contains(A), "A never joined: " + a.log());
    scenario.crash(B);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.settle();
  }

  @Test
  void records_acknowledged_by_an_unclean_leader_survive_the_next_clean_election() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(8));
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    writeAsUncleanLeader(2);
    List<String> acknowledged = b.log();

    failOverToA();

    assertEquals(acknowledged, a.log());
  }

  @Test
  void records_of_an_unclean_leader_beyond_the_old_log_end_survive_the_next_clean_election() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(8));
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    writeAsUncleanLeader(8);
    List<String> acknowledged = b.log();

    failOverToA();

    assertEquals(acknowledged, a.log());
  }

  @Test
  void
      a_consumer_gets_the_records_of_the_unclean_leader_even_if_the_old_log_started_inside_a_batch() {
    a.inEpoch(0)
        .withBatchUpTo(6)
        .withBatchUpTo(10)
        .withHighWatermark(10)
        .with(new LogStartAdvanced(8));
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    writeAsUncleanLeader(8);
    failOverToA();

    long read = scenario.read(A, /* offset= */ 8, /* maxWaitMs= */ 0);
    scenario.settle();

    assertEquals(
        "8@1 new3", ScenarioBatches.records(scenario.fetchResponse(read).records()).get(0));
  }

  /** A has reset its log to an earlier leader's log start offset, and has fetched nothing since. */
  @Test
  void
      an_empty_log_with_a_higher_start_offset_than_an_unclean_leader_refetches_from_the_leader_log_start() {
    a.startingAt(8);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    writeAsUncleanLeader(8);
    List<String> acknowledged = b.log();

    failOverToA();

    assertEquals(acknowledged, a.log());
  }

  /** Scenario 34: the new leader has not learned that records were deleted. */
  @Test
  void s34_an_empty_isr_member_keeps_its_higher_log_start_offset_and_stays_in_the_isr() {
    ReplicaScenario three = new ReplicaScenario(A, B, C);
    three.replica(A).startingAt(10);
    three
        .replica(B)
        .inEpoch(0)
        .withBatchUpTo(10)
        .withHighWatermark(10)
        .with(new LogStartAdvanced(5));

    three.elect(B, /* leaderEpoch= */ 1, A, B);
    three.settle();

    assertEquals(10, three.replica(A).startOffset());
    assertTrue(three.state().isr().contains(A));
  }
}
