package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the requests that a replica serves or rejects before they reach its role. */
class ReplicaRequestChecksTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int EPOCH = 1;
  private static final ReplicaInput.DiskSpace FULL =
      new ReplicaInput.DiskSpace(/* freeBytes= */ 0, "the disk is full");

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);

  @BeforeEach
  void commitOneRecord() {
    scenario.elect(LEADER, EPOCH, LEADER, FOLLOWER);
    scenario.runUntilIdle();
    scenario.produce(LEADER, Acks.ALL, "a");
    scenario.settle();
  }

  @Test
  void a_leader_with_a_full_disk_rejects_a_clients_write_but_accepts_a_coordinators_write() {
    scenario.replica(LEADER).diskSpace = FULL;

    long clientWrite = scenario.produce(LEADER, Acks.ALL, "b");
    long coordinatorWrite =
        scenario.produce(LEADER, Acks.ALL, ScenarioBatches.batch("c"), /* internal= */ true);
    scenario.runUntilIdle();

    assertThat(scenario.errorOf(clientWrite)).isEqualTo(ErrorCode.DISK_FULL);
    assertThat(scenario.errorOf(coordinatorWrite)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_follower_with_a_full_disk_redirects_a_write_to_the_leader() {
    scenario.replica(FOLLOWER).diskSpace = FULL;

    assertThat(scenario.errorOf(scenario.produce(FOLLOWER, Acks.ALL, "b")))
        .isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void
      a_follower_acknowledges_a_wake_up_from_its_leader_and_fences_the_deposed_leader_of_epoch_zero() {
    long current = scenario.sendRequest(FOLLOWER, new WakeFollowerRequest(PARTITION, EPOCH));
    long deposed =
        scenario.sendRequest(FOLLOWER, new WakeFollowerRequest(PARTITION, /* leaderEpoch= */ 0));

    assertThat(scenario.errorOf(current)).isEqualTo(ErrorCode.NONE);
    assertThat(scenario.errorOf(deposed)).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_broker_without_the_replica_reports_an_unknown_epoch_only_if_the_request_names_an_epoch() {
    var withEpoch = new CompactRequest(PARTITION, /* leaderEpoch= */ 0);
    var withoutEpoch = new CompactRequest(PARTITION, /* leaderEpoch= */ -1);

    assertThat(ReplicaCore.rejectionWithoutReplica(withEpoch).error())
        .isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    assertThat(ReplicaCore.rejectionWithoutReplica(withoutEpoch).error())
        .isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_follower_reads_a_stream_from_a_committed_offset() {
    long read = readStream(FOLLOWER, /* offset= */ 0);

    assertThat(effects.last(ReplicaEffect.ReadStreamAndRespond.class).token()).isEqualTo(read);
  }

  @Test
  void a_stream_is_not_read_from_an_uncommitted_offset() {
    scenario.isolate(FOLLOWER);
    scenario.produce(LEADER, Acks.ALL, "b");
    scenario.runUntilIdle();

    assertThat(scenario.errorOf(readStream(LEADER, /* offset= */ 1)))
        .isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
  }

  @Test
  void a_stream_is_not_read_from_a_failed_log() {
    scenario.input(LEADER, new ReplicaInput.LogFailed());

    assertThat(scenario.errorOf(readStream(LEADER, /* offset= */ 0)))
        .isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
  }

  private long readStream(int replica, long offset) {
    var walk =
        new StreamWalk(
            offset,
            /* minOffset= */ 0,
            /* minNumber= */ 0,
            /* maxBytes= */ 1_024,
            /* maxValueBytes= */ 1_024);
    return scenario.sendRequest(replica, new ReadStreamRequest(PARTITION, walk));
  }
}
