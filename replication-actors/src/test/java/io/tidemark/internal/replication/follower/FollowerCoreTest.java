package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.EPOCH;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FOLLOWER;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LEADER;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LOG_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.committedLog;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.fetchError;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.noRecords;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.recordAt;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.twoBatches;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import org.junit.jupiter.api.Test;

/**
 * Tests how a follower continues when an error, a timeout or another write interrupts its fetch
 * loop.
 */
class FollowerCoreTest {
  private static final long BACKOFF_NANOS = ReplicaSettings.DEFAULT.retryBackoffMs() * MS;

  private final FollowerCoreFixture follower =
      new FollowerCoreFixture(committedLog()).startInSync();

  @Test
  void a_request_for_epoch_offsets_is_repeated_after_a_timeout() {
    follower.respond(fetchError(ErrorCode.OFFSET_OUT_OF_RANGE));
    Send firstAttempt = follower.last(Send.class);

    follower.advanceToDeadline();

    assertThat(firstAttempt.request()).isInstanceOf(OffsetsForLeaderEpochRequest.class);
    assertThat(follower.all(Send.class)).endsWith(firstAttempt, firstAttempt);
  }

  @Test
  void a_fenced_request_for_epoch_offsets_is_never_retried() {
    follower.respond(fetchError(ErrorCode.OFFSET_OUT_OF_RANGE));

    follower.respond(OffsetsForLeaderEpochResponse.failed(ErrorCode.FENCED_LEADER_EPOCH));

    assertThat(follower.core.nextDeadline()).isEqualTo(NEVER);
  }

  @Test
  void
      a_follower_keeps_its_log_and_stops_if_epoch_offsets_show_that_the_leader_lacks_committed_records() {
    follower.core.keepCommittedSince(EPOCH);
    follower.respond(fetchError(ErrorCode.OFFSET_OUT_OF_RANGE));

    follower.respond(
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE, EPOCH, FIRST_BATCH_END, /* logStartOffset= */ 0, FIRST_BATCH_END));

    assertThat(follower.core.isAheadOfLeader()).isTrue();
    assertThat(follower.writer.isBusy()).isFalse();
    assertThat(follower.core.nextDeadline()).isEqualTo(NEVER);
  }

  @Test
  void a_response_with_impossible_offsets_changes_nothing_and_is_followed_by_a_backoff() {
    follower.respond(FetchResponse.of(LOG_END, /* logStartOffset= */ LOG_END + 1, LEADER, EPOCH));

    assertThat(follower.writer.isBusy()).isFalse();
    assertThat(follower.core.nextDeadline()).isEqualTo(follower.now() + BACKOFF_NANOS);
  }

  @Test
  void a_failed_request_for_producers_is_followed_by_a_backoff() {
    FollowerCoreFixture restarted = followerThatRequestsProducers();

    restarted.respond(FetchProducersResponse.failed(ErrorCode.UNKNOWN_LEADER_EPOCH));

    assertThat(restarted.core.nextDeadline()).isEqualTo(restarted.now() + BACKOFF_NANOS);
  }

  @Test
  void a_request_for_producers_is_no_longer_outstanding_while_its_result_is_written() {
    FollowerCoreFixture restarted = followerThatRequestsProducers();

    restarted.respond(
        new FetchProducersResponse(
            ErrorCode.NONE, EpochsAndProducersCodec.encode(ProducerStates.EMPTY)));

    assertThat(restarted.writer.isBusy()).isTrue();
    assertThat(restarted.core.awaits(restarted.lastRequestId())).isFalse();
  }

  @Test
  void a_deletion_that_precedes_a_queued_append_raises_the_high_watermark_only_to_the_log_start() {
    var deleting = new FollowerCoreFixture(twoBatches(EPOCH, /* highWatermark= */ 0)).startInSync();
    deleting.writer.write(new LogEvent.LogStartAdvanced(FIRST_BATCH_END), deleting.step());
    deleting.respond(recordAt(LOG_END));

    deleting.completeWrite();

    assertThat(deleting.core.highWatermark()).isEqualTo(FIRST_BATCH_END);
  }

  @Test
  void a_request_for_epoch_offsets_asks_for_the_last_epoch_of_the_log_and_not_of_the_leader() {
    var behind = new FollowerCoreFixture(twoBatches(EPOCH - 1, LOG_END)).startInSync();

    behind.respond(fetchError(ErrorCode.OFFSET_OUT_OF_RANGE));

    var request = (OffsetsForLeaderEpochRequest) behind.last(Send.class).request();
    assertThat(request.epoch()).isEqualTo(EPOCH - 1);
  }

  @Test
  void a_lagging_follower_reports_its_own_high_watermark_and_not_that_of_the_leader() {
    follower.respond(noRecords(2 * LOG_END).withRecords(recordAt(LOG_END).records()));

    var reported = (Fetcher.Follower) follower.lastFetch().fetcher();
    assertThat(reported.highWatermark()).isEqualTo(LOG_END);
  }

  @Test
  void a_follower_restarts_at_the_log_start_of_the_leader_if_their_common_epoch_ends_before_it() {
    var diverged =
        new FollowerCoreFixture(twoBatches(EPOCH - 1, /* highWatermark= */ 0)).startInSync();
    long leaderStart = FIRST_BATCH_END;

    diverged.respond(
        FetchResponse.of(LOG_END, leaderStart, LEADER, EPOCH).divergingAt(EPOCH - 1, leaderStart));

    assertThat(diverged.last(Persist.class).event()).isEqualTo(new LogRestarted(leaderStart));
  }

  @Test
  void
      a_follower_restarts_its_log_if_the_leader_has_deleted_old_records_that_it_never_saw_committed() {
    var behind = new FollowerCoreFixture(twoBatches(EPOCH - 1, FIRST_BATCH_END)).startInSync();

    behind.respond(FetchResponse.of(LOG_END, /* logStartOffset= */ LOG_END, LEADER, EPOCH));

    assertThat(behind.last(Persist.class).event()).isEqualTo(new LogRestarted(LOG_END));
  }

  @Test
  void a_truncation_of_records_on_which_compaction_has_relied_empties_the_log() {
    LogState copied =
        new ScenarioReplica(FOLLOWER)
            .with(
                new LogRestarted(
                    /* startOffset= */ 0,
                    /* cleanedHighWatermark= */ LOG_END,
                    /* tombstonesRemovedBelow= */ 0))
            .with(new LogEvent.ProducersLearned(ProducerStates.EMPTY))
            .withBatchUpTo(FIRST_BATCH_END)
            .withBatchUpTo(LOG_END)
            .disk
            .state();
    var diverged = new FollowerCoreFixture(copied).startInSync();

    diverged.respond(noRecords(LOG_END).divergingAt(EPOCH - 1, FIRST_BATCH_END));
    diverged.completeWrite();

    assertThat(diverged.writer.log().endOffset()).isZero();
  }

  private static FollowerCoreFixture followerThatRequestsProducers() {
    return new FollowerCoreFixture(LogState.EMPTY.apply(new LogRestarted(LOG_END)))
        .startOutOfSync();
  }
}
