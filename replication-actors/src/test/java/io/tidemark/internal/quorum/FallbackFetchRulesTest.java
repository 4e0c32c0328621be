package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.batchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.corruptBatchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.emptyResponse;
import static io.tidemark.internal.quorum.QuorumFixtures.errorFromLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.followerWithFailedLog;
import static io.tidemark.internal.quorum.QuorumFixtures.lastRequest;
import static io.tidemark.internal.quorum.QuorumFixtures.recoverLog;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static io.tidemark.internal.quorum.QuorumFixtures.wholeSnapshot;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.RecordsRead;
import io.tidemark.internal.quorum.model.QuorumEffect.SnapshotRead;
import io.tidemark.internal.quorum.model.QuorumInput.LogFailed;
import io.tidemark.internal.quorum.model.QuorumInput.ResponseReceived;
import io.tidemark.internal.quorum.model.QuorumSettings;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the {@link FallbackMetadataFetcher} runs, whom it asks, and which metadata it passes
 * on. The member's log has failed, and it has just sent a fetch from offset 1 to its leader.
 */
class FallbackFetchRulesTest {
  private static final int BACKOFF_MS = QuorumSettings.DEFAULT.retryBackoffMs();
  private static final int TIMEOUT_MS =
      QuorumSettings.DEFAULT.fetchMaxWaitMs() + QuorumSettings.DEFAULT.requestTimeoutMs();

  private final LoneMember member = followerWithFailedLog();

  private static FetchResponse committed(ByteBuffer batch, long highWatermark) {
    return FetchResponse.of(highWatermark, /* logStartOffset= */ 0, LEADER, EPOCH)
        .withRecords(batch);
  }

  private void assertFetchIsRepeatedAfterBackoff() {
    assertThat(member.effects(RecordsRead.class)).isEmpty();
    assertThat(member.sentRequests(FetchRequest.class)).isEmpty();
    assertEquals(MILLISECONDS.toNanos(BACKOFF_MS), member.core.nextDeadline(0));
    assertEquals(1, member.advanceMs(BACKOFF_MS).onlySentRequest(FetchRequest.class).fetchOffset());
  }

  @Test
  void a_member_that_has_not_reached_a_leader_since_its_start_does_not_use_the_fallback() {
    LoneMember restarted = LoneMember.restartedWith(knewLeader(EPOCH, LEADER));
    restarted.core.recordAppliedOffset(1);

    assertThat(restarted.handle(new LogFailed()).sentRequests(FetchRequest.class)).isEmpty();
  }

  @Test
  void fetched_records_are_passed_to_the_node_and_the_next_fetch_continues_after_them() {
    respond(member, committed(batchAt(1), /* highWatermark= */ 2));

    assertEquals(
        new RecordsRead(batchAt(1), /* endOffset= */ 2), member.onlyEffect(RecordsRead.class));
    assertEquals(2, member.onlySentRequest(FetchRequest.class).fetchOffset());
  }

  @Test
  void records_that_the_node_has_applied_are_not_passed_on_again() {
    respond(member, committed(batchAt(0), /* highWatermark= */ 1));

    assertThat(member.effects(RecordsRead.class)).isEmpty();
  }

  @Test
  void records_after_a_gap_are_rejected() {
    respond(member, committed(batchAt(2), /* highWatermark= */ 3));

    assertFetchIsRepeatedAfterBackoff();
  }

  @Test
  void corrupt_records_are_rejected() {
    respond(member, committed(corruptBatchAt(1), /* highWatermark= */ 2));

    assertFetchIsRepeatedAfterBackoff();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a new leader, 4, 4",
    "no leader, -1, 2",
    "this member, 1, 2",
    "the rejecting voter, 3, 2"
  })
  void a_rejected_fetch_goes_to_the_named_leader_or_else_to_the_next_voter(
      String hint, int namedLeader, int expectedReceiver) {
    respond(member, FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, namedLeader, EPOCH));

    assertEquals(expectedReceiver, lastRequest(member.advanceMs(BACKOFF_MS)).to());
  }

  @Test
  void a_late_response_doubles_the_request_timeout() {
    long requestId = lastRequest(member).requestId();

    member
        .advanceMs(TIMEOUT_MS)
        .handle(new ResponseReceived(requestId, emptyResponse(LEADER, EPOCH)));

    assertEquals(LEADER, lastRequest(member).to());
    assertThat(member.advanceMs(2L * TIMEOUT_MS - 1).sentRequests(FetchRequest.class)).isEmpty();
    assertThat(member.advanceMs(1).sentRequests(FetchRequest.class)).hasSize(1);
  }

  @Test
  void a_late_snapshot_is_passed_to_the_node_and_fetching_continues_after_it_at_its_sender() {
    long requestId =
        lastRequest(respond(member, errorFromLeader(ErrorCode.SNAPSHOT_NEEDED))).requestId();

    member
        .advanceMs(TIMEOUT_MS)
        .handle(new ResponseReceived(requestId, wholeSnapshot(/* endOffset= */ 90, batchAt(0))));

    assertEquals(90, member.onlyEffect(SnapshotRead.class).snapshot().endOffset());
    assertEquals(90, member.onlySentRequest(FetchRequest.class).fetchOffset());
    assertEquals(LEADER, lastRequest(member).to());
  }

  @Test
  void a_failed_snapshot_download_starts_again_with_a_fetch() {
    respond(member, errorFromLeader(ErrorCode.SNAPSHOT_NEEDED));

    respond(member, FetchSnapshotResponse.failed(ErrorCode.SNAPSHOT_NOT_FOUND, LEADER, EPOCH));

    assertFetchIsRepeatedAfterBackoff();
  }

  @Test
  void the_fallback_continues_while_the_recovered_log_is_behind_the_applied_metadata() {
    long requestId = lastRequest(member).requestId();

    recoverLog(member)
        .handle(new ResponseReceived(requestId, committed(batchAt(1), /* highWatermark= */ 2)));

    assertThat(member.effects(RecordsRead.class)).hasSize(1);
  }

  @Test
  void the_fallback_stops_when_the_recovered_log_has_caught_up() {
    long requestId = lastRequest(member).requestId();
    respond(recoverLog(member), committed(batchAt(0), /* highWatermark= */ 1));

    member.handle(new ResponseReceived(requestId, committed(batchAt(1), /* highWatermark= */ 2)));

    assertThat(member.effects(QuorumEffect.class)).isEmpty();
  }
}
