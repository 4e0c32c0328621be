package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.announcementBy;
import static io.tidemark.internal.quorum.QuorumFixtures.batchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.corruptBatchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.emptyResponse;
import static io.tidemark.internal.quorum.QuorumFixtures.errorFromLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.firstSnapshotPart;
import static io.tidemark.internal.quorum.QuorumFixtures.requestsVotes;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static io.tidemark.internal.quorum.QuorumFixtures.warningsOf;
import static io.tidemark.internal.quorum.QuorumFixtures.wholeSnapshot;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.Fatal;
import io.tidemark.internal.quorum.model.QuorumInput.SnapshotCreated;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/**
 * Tests how a quorum follower replaces its log by a snapshot, and what restarts its fetch timeout
 * of about 1,000 ms. The follower has five committed records.
 */
class QuorumFollowerTest {
  private static final int COMMITTED = 5;
  private static final int BACKOFF_MS = QuorumSettings.DEFAULT.retryBackoffMs();

  private final LoneMember member =
      LoneMember.restartedWith(
          records(/* epoch= */ 0, /* from= */ 0, /* count= */ COMMITTED, COMMITTED),
          knewLeader(EPOCH, LEADER));

  private void startSnapshotDownload() {
    respond(member, errorFromLeader(ErrorCode.SNAPSHOT_NEEDED));
  }

  @Test
  void a_follower_stops_permanently_if_following_the_leader_would_empty_its_log() {
    respond(member, errorFromLeader(ErrorCode.OFFSET_OUT_OF_RANGE));

    respond(
        member,
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE,
            /* epoch= */ -1,
            /* endOffset= */ -1,
            /* logStartOffset= */ 80,
            /* logEndOffset= */ 90));

    assertThat(member.effects(Fatal.class)).hasSize(1);
    assertEquals(COMMITTED, member.disk.state().endOffset());
    assertEquals(NEVER, member.core.nextDeadline(0));
    assertThat(member.advanceMs(10_000).effects(QuorumEffect.class)).isEmpty();
    assertThat(member.handle(announcementBy(2, EPOCH + 1)).effects(QuorumEffect.class)).isEmpty();
    assertEquals(EPOCH, member.core.epoch());
  }

  @Test
  void the_redirect_to_a_snapshot_and_each_part_restart_the_fetch_timeout() {
    member.advanceMs(900);
    startSnapshotDownload();
    assertFalse(requestsVotes(member.advanceMs(900)));

    respond(member, firstSnapshotPart(/* endOffset= */ 90, /* totalBytes= */ 1_000, batchAt(0)));

    assertFalse(requestsVotes(member.advanceMs(900)));
  }

  @Test
  void a_slow_local_write_is_not_mistaken_for_a_silent_leader() {
    member.flushesAtOnce = false;
    respond(member, emptyResponse(LEADER, EPOCH).withRecords(batchAt(COMMITTED)));

    member.advanceMs(5_000).flush();

    assertFalse(requestsVotes(member.advanceMs(900)));
  }

  @Test
  void a_snapshot_that_ends_exactly_at_the_high_watermark_is_installed() {
    startSnapshotDownload();

    respond(member, wholeSnapshot(COMMITTED, batchAt(0)));

    assertEquals(COMMITTED, member.disk.state().snapshot().endOffset());
  }

  @Test
  void no_further_part_is_requested_while_the_complete_snapshot_is_being_written() {
    startSnapshotDownload();
    member.flushesAtOnce = false;

    respond(member, wholeSnapshot(/* endOffset= */ 90, batchAt(0)));

    assertThat(member.advanceMs(900).sentRequests(FetchSnapshotRequest.class)).isEmpty();
  }

  @Test
  void a_corrupt_snapshot_is_logged_and_the_latest_snapshot_is_requested_after_a_backoff() {
    startSnapshotDownload();

    respond(member, wholeSnapshot(/* endOffset= */ 90, corruptBatchAt(0)));

    assertThat(warningsOf(member)).singleElement().asString().contains("damaged snapshot");
    assertThat(member.advanceMs(BACKOFF_MS - 1).sentRequests(FetchSnapshotRequest.class)).isEmpty();
    assertEquals(
        FetchSnapshotRequest.LATEST,
        member.advanceMs(1).onlySentRequest(FetchSnapshotRequest.class).snapshotEnd());
  }

  @Test
  void a_snapshot_without_content_or_with_end_offset_zero_does_not_block_a_valid_snapshot() {
    startSnapshotDownload();
    respond(member, wholeSnapshot(/* endOffset= */ 80, ByteBuffer.allocate(0)))
        .advanceMs(BACKOFF_MS);
    respond(member, wholeSnapshot(/* endOffset= */ 0, batchAt(0))).advanceMs(BACKOFF_MS);

    respond(member, wholeSnapshot(/* endOffset= */ 90, batchAt(0)));

    assertEquals(90, member.disk.state().snapshot().endOffset());
  }

  @Test
  void a_local_snapshot_has_the_epoch_of_its_last_record_and_not_of_the_following_records() {
    respond(member, emptyResponse(LEADER, EPOCH).withRecords(batchAt(COMMITTED)));

    member.handle(new SnapshotCreated(COMMITTED, batchAt(0)));

    assertEquals(0, member.disk.state().snapshot().epoch());
  }

  @Test
  void a_second_local_snapshot_at_the_same_offset_is_dropped() {
    member.handle(new SnapshotCreated(COMMITTED, batchAt(0)));

    member.handle(new SnapshotCreated(COMMITTED, batchAt(0)));

    assertThat(member.replicaEffects(Persist.class)).isEmpty();
  }

  @Test
  void a_local_snapshot_is_dropped_while_the_snapshot_of_the_leader_is_being_installed() {
    startSnapshotDownload();
    member.flushesAtOnce = false;
    respond(member, wholeSnapshot(/* endOffset= */ 90, batchAt(0)));

    member.handle(new SnapshotCreated(COMMITTED, batchAt(0))).flush();

    assertThat(member.replicaEffects(Persist.class)).isEmpty();
  }
}
