package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.Test;

/** Tests how a partition's leader serves the requests with which the controller takes a backup. */
class LeaderBackupRequestsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int EPOCH = 1;
  private static final long MAX_PAUSE_MS = 300;

  private final ArchivedPartition partition =
      new ArchivedPartition(ArchivedPartition.keepingAll(), LEADER, FOLLOWER);
  private final ReplicaScenario scenario = partition.scenario;
  private final ScenarioEffects effects = new ScenarioEffects(scenario);
  private final ScenarioReplica leader = scenario.replica(LEADER);

  @Test
  void describing_the_log_reports_committed_and_unwritten_records_separately() {
    commitOneRecord();
    scenario.produce(LEADER, Acks.ALL, "b");

    var offsets =
        (BackupResponse.LogOffsets) request(new BackupRequest.DescribeLog(PARTITION, EPOCH));

    assertThat(offsets.highWatermark()).isEqualTo(1);
    assertThat(offsets.endOffset()).isEqualTo(2);
  }

  @Test
  void resuming_reports_the_paused_high_watermark_and_then_commits_the_waiting_write() {
    long write = replicateDuringPause();

    var offsets =
        (BackupResponse.LogOffsets) request(new BackupRequest.ResumeCommits(PARTITION, EPOCH));

    assertThat(offsets.highWatermark()).isEqualTo(1);
    assertThat(scenario.errorOf(write)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void commits_resume_after_the_maximum_pause_if_the_controller_stays_silent() {
    long write = replicateDuringPause();

    scenario.advanceMs(MAX_PAUSE_MS - 1);
    assertThat(scenario.produceResponse(write)).isNull();

    scenario.advanceMs(1);
    assertThat(scenario.errorOf(write)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void requested_records_are_uploaded_without_waiting_for_the_upload_interval() {
    commitOneRecord();

    assertThat(requestUpload().uploadedOffset()).isZero();
    partition.runUntilIdle();

    assertThat(requestUpload().uploadedOffset()).isEqualTo(1);
  }

  @Test
  void a_waiting_follower_learns_of_a_finished_upload_at_once() {
    commitOneRecord();
    scenario.settle();
    requestUpload();

    scenario.input(LEADER, partition.run(partition.tasks.remove()));

    assertThat(scenario.network).anyMatch(packet -> packet.isResponse(FetchResponse.class));
  }

  @Test
  void a_request_for_records_that_count_as_uploaded_makes_the_leader_list_the_store_again() {
    commitOneRecord();
    requestUpload();
    partition.runUntilIdle();

    requestUpload();

    assertThat(partition.tasks.remove().task()).isInstanceOf(ArchiveTask.Listing.class);
  }

  @Test
  void a_leader_without_an_object_store_answers_an_upload_request_with_the_missing_setting() {
    leader.uploads = null;
    commitOneRecord();

    assertThat(requestUpload().failure()).contains("tidemark.backup.url");
  }

  @Test
  void a_leader_without_an_object_store_reports_no_upload_failure() {
    leader.uploads = null;
    commitOneRecord();

    assertThat(leader.core.archiveFailure()).isNull();
  }

  @Test
  void a_leader_rejects_a_request_for_restore_progress() {
    commitOneRecord();

    assertThat(request(new BackupRequest.DescribeRestore(PARTITION, EPOCH)).error())
        .isEqualTo(ErrorCode.INVALID_REQUEST);
  }

  private void commitOneRecord() {
    scenario.elect(LEADER, EPOCH, LEADER, FOLLOWER);
    partition.runUntilIdle();
    partition.write("a");
  }

  /**
   * Commits one record, pauses commits, and replicates a second record. Returns that write's token.
   */
  private long replicateDuringPause() {
    commitOneRecord();
    request(new BackupRequest.PauseCommits(PARTITION, EPOCH, MAX_PAUSE_MS));
    long write = scenario.produce(LEADER, Acks.ALL, "b");
    scenario.runUntilIdle();
    return write;
  }

  private BackupResponse.UploadProgress requestUpload() {
    return (BackupResponse.UploadProgress)
        request(new BackupRequest.UploadRecords(PARTITION, EPOCH, /* endOffset= */ 1));
  }

  private ReplicaResponse request(BackupRequest request) {
    return effects.responseTo(scenario.sendRequest(LEADER, request));
  }
}
