package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.announcementBy;
import static io.tidemark.internal.quorum.QuorumFixtures.batchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static io.tidemark.internal.quorum.QuorumFixtures.wholeSnapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumEffect.Fatal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A quorum member stores its high watermark only with the next append, and a new leader may
 * announce a lower value at first. These tests check that the member still keeps all records that
 * it has ever known to be committed.
 */
class UnstoredHighWatermarkTest {
  private static final int LOG_END = 5;
  private static final int COMMITTED = 4;

  private final LoneMember member =
      LoneMember.restartedWith(
          records(/* epoch= */ 0, /* from= */ 0, /* count= */ LOG_END, /* highWatermark= */ 0),
          knewLeader(EPOCH, LEADER));

  UnstoredHighWatermarkTest() {
    respond(member, responseWith(COMMITTED));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_truncation_below_the_highest_known_high_watermark_is_fatal(boolean hasNewLeader) {
    if (hasNewLeader) {
      followLeaderWithLowerHighWatermark();
    }

    respond(
        member, responseWith(/* highWatermark= */ 0).divergingAt(/* epoch= */ 0, COMMITTED - 1));

    assertThat(member.effects(Fatal.class)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_snapshot_below_the_highest_known_high_watermark_is_fatal(boolean hasNewLeader) {
    if (hasNewLeader) {
      followLeaderWithLowerHighWatermark();
    }

    receiveSnapshot(COMMITTED - 1);

    assertThat(member.effects(Fatal.class)).hasSize(1);
  }

  @Test
  void a_snapshot_that_replaces_only_uncommitted_records_beyond_its_end_is_installed() {
    receiveSnapshot(COMMITTED);

    assertThat(member.disk.state().snapshot().endOffset()).isEqualTo(COMMITTED);
  }

  private void followLeaderWithLowerHighWatermark() {
    member.handle(announcementBy(2, EPOCH + 1));
    respond(member, responseWith(/* highWatermark= */ 0));
  }

  private void receiveSnapshot(long endOffset) {
    respond(
        member,
        FetchResponse.failed(
            ErrorCode.SNAPSHOT_NEEDED, member.core.leaderId(), member.core.epoch()));
    respond(member, wholeSnapshot(endOffset, batchAt(0)));
  }

  private FetchResponse responseWith(long highWatermark) {
    return FetchResponse.of(
        highWatermark, /* logStartOffset= */ 0, member.core.leaderId(), member.core.epoch());
  }
}
