package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a leader completes, rejects or abandons a request to delete records. */
class LeaderDeleteRequestsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int EPOCH = 1;
  private static final long HIGH_WATERMARK = 2;

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioReplica leader = scenario.replica(LEADER);

  @BeforeEach
  void commitTwoRecords() {
    scenario.elect(LEADER, EPOCH, LEADER, FOLLOWER);
    scenario.runUntilIdle();
    scenario.produce(LEADER, Acks.ALL, "a", "b");
    scenario.settle();
  }

  @Test
  void a_deletion_is_confirmed_as_soon_as_the_follower_reports_its_new_log_start_offset() {
    long deletion = scenario.deleteBefore(LEADER, HIGH_WATERMARK);
    scenario.runUntilIdle();

    assertThat(scenario.errorOf(deletion)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_deletion_is_confirmed_as_soon_as_an_unreachable_follower_leaves_the_isr() {
    scenario.isolate(FOLLOWER);
    long deletion = scenario.deleteBefore(LEADER, HIGH_WATERMARK);
    scenario.runUntilIdle();
    assertThat(scenario.deleteRecordsResponse(deletion)).isNull();

    scenario.electAlone(LEADER, EPOCH);

    assertThat(scenario.errorOf(deletion)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_deletion_with_an_old_leader_epoch_is_fenced_without_a_leadership_check() {
    long deletion =
        scenario.sendRequest(
            LEADER,
            new DeleteRecordsRequest(PARTITION, EPOCH - 1, DeleteRecordsRequest.HIGH_WATERMARK));

    assertThat(scenario.errorOf(deletion)).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_new_leader_rejects_deleting_all_committed_records_until_it_knows_what_is_committed() {
    scenario.isolate(FOLLOWER);
    scenario.produce(LEADER, Acks.ALL, "c");
    scenario.elect(LEADER, EPOCH + 1, LEADER, FOLLOWER);
    scenario.runUntilIdle();

    long deletion = scenario.deleteBefore(LEADER, DeleteRecordsRequest.HIGH_WATERMARK);

    assertThat(scenario.errorOf(deletion)).isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
  }

  @Test
  void a_deposed_leader_drops_a_deletion_that_was_waiting_for_the_disk() {
    queueDeletionBehindAppend();

    scenario.electAlone(FOLLOWER, EPOCH + 1);
    // Fetching from the new leader could restore deleted records, and so hide the deletion.
    scenario.isolate(LEADER);
    scenario.runUntilIdle();

    assertThat(leader.startOffset()).isZero();
  }

  @Test
  void a_removed_replica_starts_no_write_that_was_waiting_for_the_disk() {
    queueDeletionBehindAppend();

    scenario.input(LEADER, new ReplicaInput.Removed());
    scenario.completeWrite(LEADER);

    assertThat(leader.disk.isWriting()).isFalse();
  }

  @Test
  void a_new_leader_does_not_call_an_offset_out_of_range_that_its_predecessor_may_have_committed() {
    scenario.isolate(FOLLOWER);
    scenario.produce(LEADER, Acks.ALL, "c");
    scenario.elect(LEADER, EPOCH + 1, LEADER, FOLLOWER);
    scenario.runUntilIdle();

    long deletion = scenario.deleteBefore(LEADER, HIGH_WATERMARK + 1);

    assertThat(scenario.errorOf(deletion)).isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
  }

  private void queueDeletionBehindAppend() {
    scenario.produce(LEADER, Acks.ALL, "c");
    scenario.deleteBefore(LEADER, HIGH_WATERMARK);
  }
}
