package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.time.Deadlines;
import org.junit.jupiter.api.Test;

/**
 * Tests how a replica starts, checkpoints its high watermark, reports its role and releases its
 * memory.
 */
class ReplicaLifecycleTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int EPOCH = 4;
  private static final long CHECKPOINT_INTERVAL_MS = 1_000;

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);
  private final ScenarioReplica leader = scenario.replica(LEADER);
  private final ScenarioReplica follower = scenario.replica(FOLLOWER);

  @Test
  void a_replica_that_is_elected_during_log_recovery_leads_once_the_log_is_recovered() {
    leader.newCore(PARTITION, ReplicaSettings.DEFAULT);
    electLeader();
    assertThat(leader.core.leaderRole()).isNull();

    recoverLeadersLog();

    assertThat(leader.core.leaderRole()).isNotNull();
  }

  @Test
  void a_replica_that_is_removed_during_log_recovery_never_leads() {
    leader.newCore(PARTITION, ReplicaSettings.DEFAULT);
    electLeader();
    scenario.input(LEADER, new ReplicaInput.Removed());

    recoverLeadersLog();

    assertThat(leader.core.leaderRole()).isNull();
  }

  @Test
  void each_replica_logs_its_new_role() {
    electLeader();

    assertThat(effects.all(ReplicaEffect.Report.class))
        .anyMatch(report -> report.message().contains("leading"))
        .anyMatch(report -> report.message().contains("following broker " + LEADER));
  }

  @Test
  void an_idle_leader_checkpoints_its_high_watermark_one_interval_after_its_last_write() {
    scenario.isolate(FOLLOWER);
    scenario.electAlone(LEADER, EPOCH);
    scenario.runUntilIdle();
    scenario.produce(LEADER, Acks.ALL, "a");
    scenario.runUntilIdle();
    assertThat(leader.core.nextDeadline(scenario.now()))
        .isEqualTo(scenario.now() + CHECKPOINT_INTERVAL_MS * MS);

    scenario.advanceMs(CHECKPOINT_INTERVAL_MS);
    scenario.runUntilIdle();

    assertThat(leader.disk.state().highWatermark()).isEqualTo(1);
  }

  @Test
  void a_restarted_follower_checkpoints_a_newer_high_watermark_one_interval_after_its_recovery() {
    leader.withBatch("a");
    follower.withBatch("a");
    electLeader();
    scenario.settle();
    assertThat(follower.highWatermark()).isEqualTo(1);
    assertThat(follower.disk.state().highWatermark()).isZero();

    scenario.advanceMs(CHECKPOINT_INTERVAL_MS);
    scenario.runUntilIdle();

    assertThat(follower.disk.state().highWatermark()).isEqualTo(1);
  }

  @Test
  void a_replica_needs_no_timer_before_its_log_is_recovered() {
    leader.newCore(PARTITION, ReplicaSettings.DEFAULT);

    assertThat(leader.core.nextDeadline(scenario.now())).isEqualTo(Deadlines.NEVER);
  }

  @Test
  void only_the_leader_of_a_topic_with_retention_needs_retention_checks() {
    electLeader();
    assertThat(leader.core.needsRetentionChecks()).isFalse();

    scenario.withRetention(/* bytes= */ 1_024, ReplicaTopicConfig.UNLIMITED).sendViews();

    assertThat(leader.core.needsRetentionChecks()).isTrue();
    assertThat(follower.core.needsRetentionChecks()).isFalse();
  }

  @Test
  void only_a_failed_leader_reports_an_epoch_that_it_must_not_lead_again() {
    electLeader();

    assertThat(failureOf(leader).ledEpoch()).isEqualTo(EPOCH);
    assertThat(failureOf(follower).ledEpoch()).isEqualTo(-1);
  }

  @Test
  void a_follower_with_committed_records_that_its_leader_lacks_reports_that_it_is_ahead() {
    leader.withBatch("a");
    follower.withBatch("a").withBatch("b").withHighWatermark(2);

    electLeader();

    assertThat(follower.core.isAheadOfLeader()).isTrue();
    assertThat(leader.core.isAheadOfLeader()).isFalse();
  }

  @Test
  void closing_a_replica_returns_the_memory_of_its_producer_state_to_the_budget() {
    var budget = new MemoryBudget(/* totalBytes= */ 64 << 20);
    leader.newCore(PARTITION, ReplicaSettings.DEFAULT);
    leader.core.setMemoryAccount(new ReplicaMemoryAccount(budget, "orders"));
    recoverLeadersLog();
    electLeader();
    scenario.produce(
        LEADER,
        Acks.ALL,
        ScenarioBatches.idempotentBatch(
            /* producerId= */ 7, /* producerEpoch= */ 0, /* sequence= */ 0, "a"));
    scenario.runUntilIdle();
    assertThat(budget.usedBytes(MemoryCategory.PRODUCERS)).isPositive();

    leader.core.close();

    assertThat(budget.usedBytes(MemoryCategory.PRODUCERS)).isZero();
  }

  @Test
  void a_leader_with_uncommitted_records_checkpoints_its_high_watermark_and_not_its_log_end() {
    leader.withBatch("committed").withBatch("uncommitted");
    scenario.isolate(FOLLOWER);
    electLeader();
    scenario.fetchAs(FOLLOWER, LEADER, /* offset= */ 1, /* lastEpoch= */ 0);

    scenario.advanceMs(CHECKPOINT_INTERVAL_MS);
    scenario.runUntilIdle();

    assertThat(leader.disk.state().highWatermark()).isEqualTo(1);
  }

  @Test
  void a_new_leader_counts_all_records_as_committed_on_which_the_compaction_of_its_log_relied() {
    leader
        .with(
            new LogEvent.LogRestarted(
                /* startOffset= */ 0,
                /* cleanedHighWatermark= */ 2,
                /* tombstonesRemovedBelow= */ 0))
        .withBatchUpTo(2)
        .withBatchUpTo(3);
    scenario.isolate(FOLLOWER);

    electLeader();

    assertThat(leader.highWatermark()).isEqualTo(2);
  }

  private static ReplicaNotice.ReplicaFailed failureOf(ScenarioReplica replica) {
    return (ReplicaNotice.ReplicaFailed)
        replica.core.failureNotice("I/O error", /* damaged= */ false);
  }

  private void electLeader() {
    scenario.elect(LEADER, EPOCH, LEADER, FOLLOWER);
    scenario.runUntilIdle();
  }

  private void recoverLeadersLog() {
    scenario.input(LEADER, new ReplicaInput.LogRecovered(leader.disk.state()));
  }
}
