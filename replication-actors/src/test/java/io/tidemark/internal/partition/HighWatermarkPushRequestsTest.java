package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the leader of an internal topic sends its high watermark at once when a query on a
 * follower may be waiting for it.
 */
class HighWatermarkPushRequestsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  private final ReplicaScenario scenario =
      new ReplicaScenario(LEADER, FOLLOWER).withTopicConfig(ScenarioTopics.INTERNAL);
  private final ScenarioReplica follower = scenario.replica(FOLLOWER);

  @BeforeEach
  void commitARecordWithoutTellingTheFollower() {
    scenario.elect(LEADER, /* leaderEpoch= */ 1, LEADER, FOLLOWER);
    scenario.settle();
    commit("a");
    commit("b");
    assertThat(follower.highWatermark()).isEqualTo(1);
  }

  @Test
  void a_push_request_updates_the_follower_and_is_acknowledged() {
    long push = scenario.sendRequest(LEADER, new PushHighWatermarkRequest(PARTITION));
    scenario.runUntilIdle();

    assertThat(follower.highWatermark()).isEqualTo(2);
    assertThat(scenario.errorOf(push)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_lookup_of_the_latest_offset_updates_the_follower_before_the_leadership_is_confirmed() {
    requestLatestOffsetAndDelayConfirmation();
    scenario.runUntilIdle();

    assertThat(follower.highWatermark()).isEqualTo(2);
  }

  @Test
  void a_commit_during_the_leadership_check_is_pushed_when_the_lookup_completes() {
    ReplicaScenario.Packet confirmation = requestLatestOffsetAndDelayConfirmation();
    commit("c");

    scenario.deliver(confirmation);
    scenario.runUntilIdle();

    assertThat(follower.highWatermark()).isEqualTo(3);
  }

  private ReplicaScenario.Packet requestLatestOffsetAndDelayConfirmation() {
    scenario.requestOffset(LEADER, ListOffsetsRequest.Position.LATEST, /* timestamp= */ -1);
    return scenario.intercept(packet -> packet.isRequest(ConfirmEpochRequest.class));
  }

  private void commit(String value) {
    scenario.produce(LEADER, Acks.ALL, ScenarioBatches.batch(value), /* internal= */ true);
    scenario.runUntilIdle();
  }
}
