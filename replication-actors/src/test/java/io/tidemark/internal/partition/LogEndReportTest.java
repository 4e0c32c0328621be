package io.tidemark.internal.partition;

import static io.tidemark.internal.protocol.metadata.PartitionState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.Test;

/** Tests that a replica reports its log end for an election only when the log cannot change. */
class LogEndReportTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);

  LogEndReportTest() {
    scenario.elect(LEADER, /* leaderEpoch= */ 1, LEADER, FOLLOWER);
    scenario.settle();
  }

  @Test
  void replicas_that_still_lead_or_follow_report_no_log_end() {
    scenario.decide(NO_LEADER, /* leaderEpoch= */ 2);

    assertThat(scenario.replica(LEADER).core.logEnd()).isEmpty();
    assertThat(scenario.replica(FOLLOWER).core.logEnd()).isEmpty();
  }

  @Test
  void a_replica_reports_its_log_end_when_its_restore_ends_without_a_new_leader_epoch() {
    scenario.effectInterceptor = (replica, effect) -> effect instanceof ReplicaEffect.ReadBackup;
    RestoreState source =
        RestoreState.NONE.withPhase(RestoreState.Phase.FILLING, /* newFencedBelow= */ 0);
    scenario.restore =
        new TopicRestoreState(
            source, /* sealed= */ false, /* retentionPaused= */ false, /* fencedBelow= */ 0);
    scenario.elect(NO_LEADER, /* leaderEpoch= */ 2);
    assertThat(scenario.replica(LEADER).core.logEnd()).isEmpty();

    scenario.restore = TopicRestoreState.NONE;
    scenario.sendViews();

    assertThat(scenario.replica(LEADER).core.logEnd()).isPresent();
  }

  @Test
  void a_deposed_leader_reports_its_log_end_only_after_its_last_write_has_completed() {
    scenario.pauseDisks();
    scenario.produce(LEADER, Acks.ALL, "last");
    scenario.elect(NO_LEADER, /* leaderEpoch= */ 2);
    assertThat(scenario.replica(LEADER).core.logEnd()).isEmpty();

    scenario.resumeDisks();
    scenario.runUntilIdle();

    ReplicaLogEnd report = scenario.replica(LEADER).core.logEnd().orElseThrow();
    assertThat(report.endOffset()).isEqualTo(1);
    assertThat(report.lastEpoch()).isEqualTo(1);
    assertThat(report.partitionEpoch()).isEqualTo(scenario.state().partitionEpoch());
  }

  @Test
  void a_log_end_report_names_the_newest_partition_epoch_even_if_older_metadata_arrives_late() {
    scenario.elect(NO_LEADER, /* leaderEpoch= */ 2);
    var olderMetadata = new ReplicaInput.ViewChanged(scenario.view(FOLLOWER));
    scenario.elect(NO_LEADER, /* leaderEpoch= */ 2);

    scenario.input(FOLLOWER, olderMetadata);

    assertThat(scenario.replica(FOLLOWER).core.logEnd().orElseThrow().partitionEpoch())
        .isEqualTo(scenario.state().partitionEpoch());
  }
}
