package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.replication.ReplicaWait.Stage;
import org.junit.jupiter.api.Test;

/**
 * Tests that a replica names what keeps it from serving, in each stage in which it can be stuck.
 */
class ReplicaWaitTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioReplica leader = scenario.replica(LEADER).withBatch("a");
  private final ScenarioReplica follower = scenario.replica(FOLLOWER);

  private void runForMs(int durationMs) {
    for (int elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 100) {
      scenario.advanceMs(100);
      scenario.runUntilIdle();
    }
  }

  private ReplicaWait followerWaitAfterElection() {
    scenario.electAlone(LEADER, /* leaderEpoch= */ 1);
    runForMs(5_000);
    scenario.sendViews();
    return follower.core.waitsFor();
  }

  @Test
  void a_leader_and_an_in_sync_follower_wait_for_nothing() {
    assertThat(followerWaitAfterElection()).isNull();
    assertThat(leader.core.waitsFor()).isNull();
  }

  @Test
  void a_new_replica_waits_for_its_log_and_then_for_its_metadata() {
    follower.newCore(ReplicaScenario.PARTITION, ReplicaSettings.DEFAULT);
    assertThat(follower.core.waitsFor().stage()).isEqualTo(Stage.LOG_RECOVERY);

    follower.core.on(new ReplicaInput.LogRecovered(follower.disk.state()), scenario.now());
    assertThat(follower.core.waitsFor().stage()).isEqualTo(Stage.METADATA);
  }

  @Test
  void a_replica_of_a_partition_without_a_leader_waits_for_an_election() {
    scenario.elect(PartitionState.NO_LEADER, /* leaderEpoch= */ 1);

    assertThat(follower.core.waitsFor().stage()).isEqualTo(Stage.LEADER_ELECTION);
  }

  @Test
  void a_leader_that_cannot_record_its_epoch_waits_for_its_disk_and_rejects_its_follower() {
    scenario.pauseDisks();

    ReplicaWait wait = followerWaitAfterElection();

    assertThat(leader.core.waitsFor().stage()).isEqualTo(Stage.DISK_WRITE);
    assertThat(wait.stage()).isEqualTo(Stage.LEADER_RESPONSE);
    assertThat(wait.error()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
  }

  @Test
  void a_follower_whose_fetches_are_no_longer_answered_waits_for_a_response() {
    scenario.pauseController();
    followerWaitAfterElection();

    scenario.isolate(FOLLOWER);
    runForMs(20_000);

    assertThat(follower.core.waitsFor().stage()).isEqualTo(Stage.LEADER_RESPONSE);
    assertThat(follower.core.waitsFor().error()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
  }

  @Test
  void a_follower_without_quota_waits_for_the_throttle() {
    follower.throttle.fromLeaders().setRate(1);
    follower.throttle.fromLeaders().consume(1_000, scenario.now());

    assertThat(followerWaitAfterElection().stage()).isEqualTo(Stage.THROTTLE);
  }

  @Test
  void a_follower_with_a_nearly_full_disk_waits_for_space() {
    follower.diskSpace = new ReplicaInput.DiskSpace(/* freeBytes= */ 1, "nearly full");

    assertThat(followerWaitAfterElection().stage()).isEqualTo(Stage.DISK_SPACE);
  }

  @Test
  void a_follower_whose_broker_the_leader_takes_for_fenced_waits_to_be_added_to_the_isr() {
    follower.eligible = false;

    assertThat(followerWaitAfterElection())
        .isEqualTo(new ReplicaWait(Stage.ISR_ADMISSION, ErrorCode.NONE, /* hasCaughtUp= */ true));
  }
}
