package io.tidemark.internal.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.record.ParsedBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Voters and snapshots of a quorum's log (KIP-853, KIP-630). */
class QuorumLogStateTest {
  private static final List<Voter> ONE = voters(1);
  private static final List<Voter> TWO = voters(1, 2);
  private static final List<Voter> THREE = voters(1, 2, 3);

  private LogState log = LogState.EMPTY.apply(new VotersRecorded(ONE));

  private static List<Voter> voters(int... ids) {
    return java.util.Arrays.stream(ids)
        .mapToObj(id -> new Voter(id, new UUID(0, id), "host" + id + ":1"))
        .toList();
  }

  private void appendVoters(List<Voter> voters, long highWatermark) {
    ByteBuffer batch =
        ParsedBatches.parseAndAssignOffsets(VotersRecord.createBatch(voters), log.endOffset(), 1);
    log = log.apply(new BatchesAppended(batch, highWatermark));
  }

  private void appendRecords(int count, long highWatermark) {
    ByteBuffer batch = TestBatch.records(count).at(log.endOffset()).inEpoch(1);
    log = log.apply(new BatchesAppended(batch, highWatermark));
  }

  @Test
  void a_voter_set_applies_from_its_record_until_that_record_is_truncated() {
    appendRecords(3, /* highWatermark= */ 0);
    appendVoters(TWO, /* highWatermark= */ 0);
    assertEquals(TWO, log.voters());
    assertEquals(3, log.quorum().voterSets().latestOffset());
    assertEquals(ONE, log.quorum().voterSets().votersBefore(3));

    log = log.apply(new LogTruncated(3));

    assertEquals(ONE, log.voters());
  }

  @Test
  void only_the_latest_committed_voter_set_is_kept() {
    appendVoters(TWO, /* highWatermark= */ 0);
    appendVoters(THREE, /* highWatermark= */ 1);
    appendRecords(1, /* highWatermark= */ 2);

    assertEquals(THREE, log.voters());
    assertEquals(1, log.quorum().voterSets().entries().size());
  }

  @Test
  void a_snapshot_event_stores_the_snapshot_and_advances_the_log_start_offset() {
    appendRecords(10, /* highWatermark= */ 10);
    QuorumLogSnapshot snapshot = new QuorumLogSnapshot(8, 1, ONE, ByteBuffer.wrap(new byte[] {1}));

    log = log.apply(new SnapshotTaken(snapshot, 5));

    assertEquals(5, log.startOffset());
    assertEquals(10, log.endOffset());
    assertEquals(snapshot, log.snapshot());
    assertEquals(1, log.lastEpoch());
  }

  @Test
  void only_records_covered_by_the_snapshot_can_be_deleted() {
    appendRecords(10, /* highWatermark= */ 10);
    QuorumLogSnapshot snapshot = new QuorumLogSnapshot(8, 1, ONE, ByteBuffer.allocate(0));

    assertThrows(IllegalStateException.class, () -> log.apply(new SnapshotTaken(snapshot, 9)));
    assertThrows(
        IllegalStateException.class,
        () ->
            log.apply(
                new SnapshotTaken(new QuorumLogSnapshot(11, 1, ONE, ByteBuffer.allocate(0)), 5)));
  }

  @Test
  void a_log_restarts_at_the_end_of_an_installed_snapshot_and_keeps_its_vote() {
    QuorumVote vote =
        new QuorumVote(
            /* epoch= */ 4, /* leaderId= */ 2, /* votedFor= */ -1, /* votedDirectory= */ null);
    appendRecords(3, /* highWatermark= */ 0);
    appendVoters(TWO, /* highWatermark= */ 0);
    log = log.apply(new VoteRecorded(vote));
    QuorumLogSnapshot snapshot =
        new QuorumLogSnapshot(100, 3, THREE, ByteBuffer.wrap(new byte[] {1}));

    log = log.apply(new SnapshotInstalled(snapshot));

    assertEquals(100, log.startOffset());
    assertEquals(100, log.endOffset());
    assertEquals(100, log.highWatermark());
    assertEquals(3, log.lastEpoch());
    assertEquals(THREE, log.voters());
    assertEquals(vote, log.vote());
  }

  @Test
  void a_log_truncated_to_its_snapshot_has_the_snapshots_epoch_as_its_last_epoch() {
    QuorumLogSnapshot snapshot =
        new QuorumLogSnapshot(100, 3, THREE, ByteBuffer.wrap(new byte[] {1}));
    log = log.apply(new SnapshotInstalled(snapshot));
    appendVoters(TWO, /* highWatermark= */ 100);

    log = log.apply(new LogTruncated(100));

    assertEquals(3, log.lastEpoch());
  }

  @Test
  void a_log_that_starts_with_a_new_epoch_remembers_the_epoch_of_the_last_deleted_record() {
    appendRecords(5, /* highWatermark= */ 5);
    log =
        log.apply(
            new BatchesAppended(TestBatch.records(5).at(5).inEpoch(2), /* highWatermark= */ 10));

    log = log.apply(new SnapshotTaken(new QuorumLogSnapshot(8, 2, ONE, ByteBuffer.allocate(1)), 5));

    assertEquals(1, log.quorum().startEpoch());
  }

  @Test
  void a_snapshot_raises_the_stored_high_watermark_only_to_the_end_of_the_snapshot() {
    appendRecords(10, /* highWatermark= */ 0);

    log = log.apply(new SnapshotTaken(new QuorumLogSnapshot(8, 1, ONE, ByteBuffer.allocate(1)), 0));

    assertEquals(8, log.highWatermark());
  }
}
