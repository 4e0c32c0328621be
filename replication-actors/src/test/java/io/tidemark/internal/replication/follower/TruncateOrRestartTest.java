package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.DivergenceResolver.Resolution;
import org.junit.jupiter.api.Test;

/**
 * Tests the boundaries at which {@link DivergenceResolver} keeps a log, truncates it, or restarts
 * it without records. The log has two batches of its first epoch, and one of its last epoch.
 */
class TruncateOrRestartTest {
  private static final int FIRST_EPOCH = 0;
  private static final int LAST_EPOCH = 2;
  private static final long FIRST_BATCH_END = 2;
  private static final long LAST_EPOCH_START = 4;
  private static final long LOG_END = 6;
  private static final FollowerIdentity IDENTITY =
      new FollowerIdentity(
          PARTITION,
          /* self= */ 2,
          /* brokerEpoch= */ 1,
          /* directoryId= */ null,
          /* leader= */ 1,
          LAST_EPOCH + 1);

  private final ScenarioReplica replica =
      new ScenarioReplica(IDENTITY.self())
          .inEpoch(FIRST_EPOCH)
          .withBatchUpTo(FIRST_BATCH_END)
          .withBatchUpTo(LAST_EPOCH_START)
          .inEpoch(LAST_EPOCH)
          .withBatchUpTo(LOG_END);
  private final ReplicaStep step = new ReplicaStep(0);
  private FollowerHighWatermark highWatermark;

  @Test
  void a_divergence_at_the_log_start_of_the_follower_truncates_the_log() {
    replica.with(new LogEvent.LogStartAdvanced(FIRST_BATCH_END));

    assertThat(divergeAt(FIRST_BATCH_END, /* leaderStart= */ 0))
        .isEqualTo(truncateTo(FIRST_BATCH_END));
  }

  @Test
  void a_divergence_at_the_common_start_of_both_logs_truncates_the_log() {
    assertThat(divergeAt(/* offset= */ 0, /* leaderStart= */ 0)).isEqualTo(truncateTo(0));
  }

  @Test
  void a_divergence_at_the_later_log_start_of_the_leader_restarts_the_log_with_a_warning() {
    assertThat(divergeAt(FIRST_BATCH_END, /* leaderStart= */ FIRST_BATCH_END))
        .isEqualTo(restartAt(FIRST_BATCH_END));
    assertThat(onlyReport().warning()).isTrue();
  }

  @Test
  void a_divergence_before_the_log_start_restarts_the_log_and_discards_the_old_high_watermark() {
    replica.with(new LogEvent.LogStartAdvanced(LAST_EPOCH_START));

    assertThat(divergeAt(FIRST_BATCH_END, /* leaderStart= */ 0)).isEqualTo(restartAt(0));
    assertThat(highWatermark.leader()).isZero();
  }

  @Test
  void truncating_only_uncommitted_records_is_logged_without_a_warning() {
    replica.withHighWatermark(LAST_EPOCH_START);

    divergeAt(LAST_EPOCH_START, /* leaderStart= */ 0);

    assertThat(onlyReport().warning()).isFalse();
  }

  @Test
  void uncommitted_records_from_after_an_unclean_election_do_not_protect_older_committed_records() {
    replica.withHighWatermark(LAST_EPOCH_START);
    DivergenceResolver resolver = resolver();
    resolver.keepCommittedSince(LAST_EPOCH);

    assertThat(
            resolver.resolveDivergence(
                FIRST_EPOCH, FIRST_BATCH_END, /* leaderStartOffset= */ 0, step))
        .isEqualTo(truncateTo(FIRST_BATCH_END));
    assertThat(onlyReport().warning()).isTrue();
  }

  @Test
  void after_an_out_of_range_fetch_a_log_that_starts_at_the_log_end_of_the_leader_is_truncated() {
    replica.with(new LogEvent.LogStartAdvanced(FIRST_BATCH_END));

    assertThat(outOfRange(FIRST_EPOCH, FIRST_BATCH_END, /* leaderStart= */ 0, FIRST_BATCH_END))
        .isEqualTo(truncateTo(FIRST_BATCH_END));
  }

  @Test
  void after_an_out_of_range_fetch_a_longer_log_whose_epoch_is_empty_on_the_leader_is_truncated() {
    assertThat(outOfRange(FIRST_EPOCH, /* epochEnd= */ 0, /* leaderStart= */ 0, FIRST_BATCH_END))
        .isEqualTo(truncateTo(0));
  }

  /** The next fetch is in range, and its response will report the divergence. */
  @Test
  void
      after_an_out_of_range_fetch_a_shorter_log_whose_epoch_is_empty_on_the_leader_fetches_again() {
    assertThat(outOfRange(FIRST_EPOCH, /* epochEnd= */ 0, /* leaderStart= */ 0, LOG_END + 1))
        .isEqualTo(new Resolution.FetchAgain());
  }

  @Test
  void
      after_an_out_of_range_fetch_a_log_that_ends_where_the_empty_log_of_the_leader_starts_is_kept() {
    assertThat(outOfRange(LAST_EPOCH, LOG_END, /* leaderStart= */ LOG_END, LOG_END))
        .isEqualTo(new Resolution.FetchAgain());
  }

  private DivergenceResolver resolver() {
    LogState log = replica.disk.state();
    highWatermark = new FollowerHighWatermark(log.highWatermark());
    return new DivergenceResolver(IDENTITY, new LogWriter(log), highWatermark);
  }

  private Resolution divergeAt(long offset, long leaderStart) {
    return resolver().resolveDivergence(FIRST_EPOCH, offset, leaderStart, step);
  }

  private Resolution outOfRange(int epoch, long epochEnd, long leaderStart, long leaderEnd) {
    return resolver()
        .resolveOutOfRange(
            new OffsetsForLeaderEpochResponse(
                ErrorCode.NONE, epoch, epochEnd, leaderStart, leaderEnd),
            step);
  }

  private Report onlyReport() {
    assertThat(step.effects()).hasSize(1);
    return (Report) step.effects().get(0);
  }

  private static Resolution truncateTo(long offset) {
    return new Resolution.Discard(new LogTruncated(offset));
  }

  private static Resolution restartAt(long offset) {
    return new Resolution.Discard(new LogRestarted(offset));
  }
}
