package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.partition.leader.LeaderFixture.MAX_BATCH_BYTES;
import static io.tidemark.internal.partition.model.ReplicaTopicConfig.UNLIMITED;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How long a leader's deletions wait for followers, and what it reports about them. */
class PendingDeletionsTest {
  private static final int RECORDS = 3;
  private static final int MAX_WAITING = 1_000;
  private static final long TIMEOUT_MS = 30_000;

  private final LeaderFixture fixture = new LeaderFixture(B);
  private final LogStartOffsetTracker tracker =
      new LogStartOffsetTracker(fixture.leader, fixture.isr, fixture.writer, /* uploads= */ null);

  @BeforeEach
  void commitRecords() {
    fixture.append(RECORDS);
    fixture.fetch(B, RECORDS);
  }

  private long deleteBefore(long offset) {
    var request = new DeleteRecordsRequest(PARTITION, EPOCH, offset);
    long token = fixture.receive(request).token();
    tracker.handleDeleteRecords(token, request, fixture.step());
    fixture.flush();
    return token;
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
  void a_deletion_below_offset_zero_succeeds_at_once() {
    assertEquals(ErrorCode.NONE, fixture.errorOf(deleteBefore(0)));
  }

  @Test
  void a_deletion_that_a_follower_does_not_apply_times_out_at_its_deadline() {
    long deletion = deleteBefore(1);

    fixture.advanceMs(TIMEOUT_MS);
    tracker.completeDeletions(fixture.step());

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(deletion));
    assertEquals(NEVER, tracker.nextDeadline());
  }

  @Test
  void a_deletion_that_the_follower_applies_at_the_deadline_succeeds() {
    long deletion = deleteBefore(1);

    fixture.advanceMs(TIMEOUT_MS);
    fixture.fetch(B, RECORDS);
    tracker.completeDeletions(fixture.step());

    assertEquals(ErrorCode.NONE, fixture.errorOf(deletion));
    assertEquals(NEVER, tracker.nextDeadline());
  }

  @Test
  void a_deletion_that_fails_when_the_leadership_ends_leaves_no_timeout_behind() {
    deleteBefore(1);

    tracker.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER, fixture.step());

    assertEquals(NEVER, tracker.nextDeadline());
  }

  @Test
  void a_deletion_is_rejected_while_too_many_deletions_are_waiting() {
    for (int i = 1; i < MAX_WAITING; i++) {
      deleteBefore(1);
    }

    assertNull(fixture.responseTo(deleteBefore(1)));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(deleteBefore(1)));
  }

  @Test
  void retention_reports_the_deleted_offsets_once() {
    assertThat(expireAllRecords(/* diskNearlyFull= */ false))
        .anyMatch(it -> it.message().contains("0 to 2"));
    assertThat(expireAllRecords(/* diskNearlyFull= */ false)).isEmpty();
  }
}
