package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.partition.leader.LeaderFixture.MAX_BATCH_BYTES;
import static io.tidemark.internal.partition.leader.UploadFixture.emptyStore;
import static io.tidemark.internal.partition.leader.UploadFixture.uploadedUpTo;
import static io.tidemark.internal.partition.model.ReplicaTopicConfig.UNLIMITED;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader's deletions wait until the records are uploaded, unless the disk is nearly full. */
class DeletionsBeforeUploadTest {
  private static final int RECORDS = 3;

  private final LeaderFixture fixture = new LeaderFixture(B);
  private LogStartOffsetTracker tracker;

  @BeforeEach
  void commitRecords() {
    fixture.append(RECORDS);
    fixture.fetch(B, RECORDS);
  }

  private void useStore(ArchiveProgress content) {
    var uploads = new UploadFixture(fixture);
    uploads.list(content);
    tracker =
        new LogStartOffsetTracker(fixture.leader, fixture.isr, fixture.writer, uploads.scheduler);
  }

  private void deleteBefore(long offset) {
    var request = new DeleteRecordsRequest(PARTITION, EPOCH, offset);
    long token = fixture.receive(request).token();
    tracker.handleDeleteRecords(token, request, fixture.step());
    fixture.flush();
  }

  /** Checks retention at a time when all records have expired, and returns the reports. */
  private List<ReplicaEffect.Report> expireAllRecords(boolean diskNearlyFull) {
    var topic =
        new ReplicaTopicConfig(
            /* minInsyncReplicas= */ 1,
            MAX_BATCH_BYTES,
            UNLIMITED,
            /* retentionMs= */ 1,
            TimestampRules.withFutureLimit(UNLIMITED),
            /* internal= */ false,
            /* compaction= */ null);
    tracker.checkRetention(
        topic, new ReplicaInput.CheckRetention(Long.MAX_VALUE, diskNearlyFull), fixture.step());
    return fixture.drain(ReplicaEffect.Report.class);
  }

  @Test
  void deleting_uploaded_records_causes_neither_a_warning_nor_a_retention_check() {
    useStore(uploadedUpTo(1));

    deleteBefore(1);

    assertEquals(1, fixture.leader.startOffset());
    assertThat(fixture.drain(ReplicaEffect.Report.class)).isEmpty();
    assertThat(fixture.drain(ReplicaEffect.CheckRetention.class)).isEmpty();
  }

  @Test
  void a_deletion_that_waits_for_an_upload_requests_a_retention_check_in_case_the_disk_is_full() {
    useStore(uploadedUpTo(1));

    deleteBefore(2);

    assertEquals(1, fixture.leader.startOffset());
    assertThat(fixture.drain(ReplicaEffect.CheckRetention.class)).hasSize(1);
  }

  @Test
  void retention_on_a_full_disk_warns_once_that_it_deletes_records_before_their_upload() {
    useStore(emptyStore());

    assertThat(expireAllRecords(/* diskNearlyFull= */ true))
        .anyMatch(ReplicaEffect.Report::warning);
    assertThat(expireAllRecords(/* diskNearlyFull= */ true)).isEmpty();
  }
}
