package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.partition.ScenarioBatches.joined;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.EPOCH;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LOG_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.committedLog;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.fetchError;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.noRecords;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.recordAt;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.twoBatches;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaWait;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests which pushes a follower accepts. A push is an additional response to an earlier fetch. */
class FollowerPushTest {
  private final FollowerCoreFixture follower = acceptingPushes(committedLog());
  private final long firstFetch = follower.lastRequestId();

  @Test
  void a_push_without_records_advances_the_high_watermark() {
    follower.respond(recordAt(LOG_END));
    follower.completeWrite();

    follower.respondTo(firstFetch, noRecords(LOG_END + 1));

    assertThat(follower.core.highWatermark()).isEqualTo(LOG_END + 1);
  }

  @Test
  void several_pushes_after_a_lost_push_cause_only_one_immediate_fetch() {
    follower.respondTo(firstFetch, recordAt(LOG_END + 1));
    follower.respondTo(firstFetch, recordAt(LOG_END + 2));

    assertThat(follower.all(Send.class)).hasSize(2);
    assertThat(follower.lastFetch().maxWaitMs()).isZero();
  }

  @Test
  void an_empty_response_to_the_fetch_for_a_lost_push_does_not_start_a_busy_loop() {
    follower.respondTo(firstFetch, recordAt(LOG_END + 1));

    follower.respond(noRecords(LOG_END + 1));

    assertThat(follower.lastFetch().maxWaitMs()).isPositive();
  }

  @Test
  void a_gap_inside_the_awaited_response_counts_as_a_rejected_batch_and_not_as_a_lost_push() {
    ByteBuffer withGap = joined(recordAt(LOG_END).records(), recordAt(LOG_END + 2).records());

    follower.respond(noRecords(LOG_END).withRecords(withGap));

    assertThat(follower.core.rejectedBatches()).isEqualTo(1);
  }

  @Test
  void a_push_for_a_fetch_from_before_a_truncation_is_ignored() {
    FollowerCoreFixture diverged = acceptingPushes(twoBatches(EPOCH - 1, FIRST_BATCH_END));
    long fetchBeforeTruncation = diverged.lastRequestId();
    diverged.respond(noRecords(FIRST_BATCH_END).divergingAt(EPOCH - 1, FIRST_BATCH_END));
    diverged.completeWrite();
    diverged.respond(recordAt(FIRST_BATCH_END));
    diverged.completeWrite();

    diverged.respondTo(fetchBeforeTruncation, recordAt(FIRST_BATCH_END + 1));

    assertThat(diverged.writer.isBusy()).isFalse();
  }

  @Test
  void a_push_for_a_fetch_that_was_out_of_range_is_ignored() {
    follower.respond(fetchError(ErrorCode.OFFSET_OUT_OF_RANGE));
    follower.respond(OffsetsForLeaderEpochResponse.failed(ErrorCode.UNKNOWN_LEADER_EPOCH));
    follower.advanceToDeadline();

    follower.respondTo(firstFetch, recordAt(LOG_END));

    assertThat(follower.writer.isBusy()).isFalse();
  }

  @Test
  void a_late_push_does_not_make_a_lagging_follower_forget_that_it_lacks_committed_records() {
    var lagging = new FollowerCoreFixture(twoBatches(EPOCH - 1, LOG_END));
    lagging.core.setAcceptsPushes(true);
    long earlierFetch = lagging.startOutOfSync().lastRequestId();
    lagging.respond(noRecords(2 * LOG_END).withRecords(recordAt(LOG_END).records()));
    lagging.completeWrite();

    lagging.respondTo(earlierFetch, noRecords(LOG_END));

    assertThat(lagging.core.waitsFor().stage()).isEqualTo(ReplicaWait.Stage.THROTTLE);
  }

  private static FollowerCoreFixture acceptingPushes(LogState log) {
    var fixture = new FollowerCoreFixture(log);
    fixture.core.setAcceptsPushes(true);
    return fixture.startInSync();
  }
}
