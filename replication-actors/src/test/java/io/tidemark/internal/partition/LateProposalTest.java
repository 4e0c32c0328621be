package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Proposal;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A proposal of another ISR that nobody has answered may be accepted at any time. */
class LateProposalTest {
  private static final int A = 1;
  private static final int B = 2;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);
  private Proposal late;

  /** The first proposal with B is still on its way, and a copy of it is rejected. */
  @BeforeEach
  void aCopyOfAProposalIsRejected() {
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.settle();
    late = scenario.proposals.poll();
    assertEquals(List.of(A, B), late.isr());
    while (scenario.proposals.isEmpty()) {
      scenario.advanceMs(100);
      scenario.runUntilIdle();
    }
    b.eligible = false;
    scenario.isolate(B);
    scenario.sendViewTo(A);
    scenario.respondToProposal(scenario.proposals.poll(), ErrorCode.INELIGIBLE_REPLICA);
  }

  @Test
  void a_late_isr_expansion_adds_no_replica_that_lacks_committed_records() {
    long token = scenario.produce(A, Acks.ALL, "m");
    scenario.settle();
    assertNull(scenario.produceResponse(token));
    b.eligible = true;

    scenario.accept(late);

    assertEquals(List.of(A, B), scenario.state().isr());
    assertThat(b.endOffset()).isGreaterThanOrEqualTo(a.highWatermark());
  }

  @Test
  void the_leader_commits_alone_once_a_newer_partition_epoch_has_fenced_the_late_isr_expansion() {
    long token = scenario.produce(A, Acks.ALL, "m");
    scenario.settle();

    scenario.accept(scenario.proposals.poll());
    b.eligible = true;
    scenario.accept(late);

    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    assertEquals(List.of(A), scenario.state().isr());
  }

  @Test
  void
      a_retried_isr_proposal_keeps_its_id_and_a_timeout_of_the_first_attempt_causes_no_extra_retry() {
    scenario.advanceMs(100);
    Proposal first = scenario.proposals.poll();
    while (scenario.proposals.isEmpty()) {
      scenario.advanceMs(100);
    }
    assertEquals(first, scenario.proposals.poll());

    scenario.respondToProposal(first, ErrorCode.REQUEST_TIMED_OUT);
    scenario.advanceMs(100);

    assertNull(scenario.proposals.poll());
  }
}
