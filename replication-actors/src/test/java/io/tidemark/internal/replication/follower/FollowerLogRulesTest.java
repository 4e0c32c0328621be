package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.partition.ScenarioBatches.joined;
import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.EPOCH;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LEADER;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LOG_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.fetchError;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.noRecords;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.twoBatches;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.Cleaned;
import org.junit.jupiter.api.Test;

/** Tests which responses a follower rejects, and how far it truncates or deletes its log. */
class FollowerLogRulesTest {
  private static final LogState EMPTY_AT_LOG_END = LogState.EMPTY.apply(new LogRestarted(LOG_END));

  private final LogState log = twoBatches(EPOCH, FIRST_BATCH_END);

  @Test
  void an_empty_log_without_epochs_keeps_its_end_offset() {
    assertThat(FollowerLogRules.truncationOffset(EMPTY_AT_LOG_END, EPOCH, LOG_END + 1))
        .isEqualTo(LOG_END);
  }

  @Test
  void a_log_that_has_not_reached_the_diverging_epoch_is_truncated_to_the_offset_from_the_leader() {
    assertThat(FollowerLogRules.truncationOffset(log, EPOCH + 1, FIRST_BATCH_END))
        .isEqualTo(FIRST_BATCH_END);
  }

  @Test
  void deleting_all_records_restarts_a_log_that_has_uncommitted_records_of_an_older_epoch() {
    assertThat(
            FollowerLogRules.deletionBelow(
                log, LOG_END, /* highWatermark= */ FIRST_BATCH_END, EPOCH + 1))
        .isEqualTo(new LogRestarted(LOG_END));
  }

  @Test
  void deleting_all_records_only_advances_the_log_start_if_they_are_committed() {
    assertThat(
            FollowerLogRules.deletionBelow(log, LOG_END, /* highWatermark= */ LOG_END, EPOCH + 1))
        .isEqualTo(new LogEvent.LogStartAdvanced(LOG_END));
  }

  @Test
  void deleting_all_records_only_advances_the_log_start_if_they_are_from_the_current_epoch() {
    assertThat(
            FollowerLogRules.deletionBelow(
                log, LOG_END, /* highWatermark= */ FIRST_BATCH_END, EPOCH))
        .isEqualTo(new LogEvent.LogStartAdvanced(LOG_END));
  }

  @Test
  void a_response_is_invalid_if_the_leader_claims_to_have_removed_uncommitted_records() {
    long uncommitted = LOG_END + 1;
    FetchResponse deleted = FetchResponse.of(LOG_END, uncommitted, LEADER, EPOCH);
    FetchResponse compacted =
        noRecords(LOG_END)
            .with(
                new Cleaned(
                    uncommitted, /* pass= */ 1, /* tombstonesRemovedBelow= */ 0, uncommitted));

    assertThat(FollowerLogRules.findInvalidOffset(deleted)).contains("log start");
    assertThat(FollowerLogRules.findInvalidOffset(compacted)).contains("above the high watermark");
  }

  @Test
  void the_offsets_of_an_error_response_are_not_validated() {
    assertThat(FollowerLogRules.findInvalidOffset(fetchError(ErrorCode.FENCED_LEADER_EPOCH)))
        .isNull();
  }

  @Test
  void a_batch_with_a_lower_epoch_than_the_log_is_rejected() {
    var validated =
        FollowerLogRules.validateBatches(
            log, numberedBatch(EPOCH - 1, LOG_END, /* count= */ 1), EPOCH);

    assertThat(validated.valid().list()).isEmpty();
    assertThat(validated.problem()).contains("epoch");
  }

  @Test
  void an_empty_log_accepts_a_batch_whose_last_record_is_at_the_log_start_offset() {
    var validated =
        FollowerLogRules.validateBatches(
            EMPTY_AT_LOG_END, numberedBatch(EPOCH, LOG_END - 1, /* count= */ 2), EPOCH);

    assertThat(validated.valid().list()).hasSize(1);
  }

  @Test
  void a_batch_with_a_lower_epoch_than_the_previous_batch_of_the_response_is_rejected() {
    var validated =
        FollowerLogRules.validateBatches(
            log,
            joined(
                numberedBatch(EPOCH + 1, LOG_END, /* count= */ 1),
                numberedBatch(EPOCH, LOG_END + 1, /* count= */ 1)),
            EPOCH + 1);

    assertThat(validated.valid().list()).hasSize(1);
  }
}
