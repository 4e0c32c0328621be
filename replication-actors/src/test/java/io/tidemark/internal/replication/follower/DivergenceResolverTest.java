package io.tidemark.internal.replication.follower;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.DivergenceResolver.Resolution;
import org.junit.jupiter.api.Test;

/**
 * Tests the truncation of a follower's log that has records of two epochs, of which only the first
 * batch is known to be committed.
 */
class DivergenceResolverTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int FIRST_EPOCH = 0;
  private static final int LAST_EPOCH = 2;
  private static final long HIGH_WATERMARK = 2;
  private static final long LAST_EPOCH_START = 4;
  private static final long LOG_END = 6;
  private static final long LEADER_LOG_START = 0;
  private static final long LEADER_LOG_END = 9;

  private final LogState log =
      new ScenarioReplica(FOLLOWER)
          .inEpoch(FIRST_EPOCH)
          .withBatchUpTo(HIGH_WATERMARK)
          .withHighWatermark(HIGH_WATERMARK)
          .withBatchUpTo(LAST_EPOCH_START)
          .inEpoch(LAST_EPOCH)
          .withBatchUpTo(LOG_END)
          .disk
          .state();
  private final FollowerHighWatermark highWatermark = new FollowerHighWatermark(HIGH_WATERMARK);
  private final DivergenceResolver resolver =
      new DivergenceResolver(
          new FollowerIdentity(
              ReplicaScenario.PARTITION,
              FOLLOWER,
              /* brokerEpoch= */ 1,
              /* directoryId= */ null,
              LEADER,
              /* leaderEpoch= */ LAST_EPOCH + 1),
          new LogWriter(log),
          highWatermark);
  private final ReplicaStep step = new ReplicaStep(0);

  @Test
  void after_an_out_of_range_fetch_a_last_epoch_that_the_leader_never_had_is_truncated() {
    var epochIsUnknown = leaderOffsets(/* epoch= */ -1, /* endOffset= */ -1);

    assertThat(resolver.resolveOutOfRange(epochIsUnknown, step))
        .isEqualTo(new Resolution.Discard(new LogTruncated(LAST_EPOCH_START)));
  }

  @Test
  void
      after_an_out_of_range_fetch_a_log_that_matches_the_leader_is_kept_and_the_fetch_is_retried() {
    var epochMatches = leaderOffsets(LAST_EPOCH, LOG_END);

    assertThat(resolver.resolveOutOfRange(epochMatches, step))
        .isEqualTo(new Resolution.FetchAgain());
  }

  /** The remaining records may have diverged too, which only the next fetch will show. */
  @Test
  void a_high_watermark_announced_before_a_truncation_does_not_commit_the_remaining_records() {
    var truncation = new LogTruncated(LAST_EPOCH_START);
    highWatermark.setLeader(LEADER_LOG_END);

    Resolution resolution =
        resolver.resolveDivergence(FIRST_EPOCH, LAST_EPOCH_START, LEADER_LOG_START, step);
    highWatermark.followLeader(log.apply(truncation));

    assertThat(resolution).isEqualTo(new Resolution.Discard(truncation));
    assertThat(highWatermark.local()).isEqualTo(HIGH_WATERMARK);
  }

  @Test
  void a_log_that_lacks_the_diverging_epoch_is_truncated_to_the_end_of_its_own_previous_epoch() {
    assertThat(resolver.resolveDivergence(LAST_EPOCH - 1, LOG_END, LEADER_LOG_START, step))
        .isEqualTo(new Resolution.Discard(new LogTruncated(LAST_EPOCH_START)));
  }

  @Test
  void committed_records_are_kept_even_if_their_high_watermark_is_not_stored_yet() {
    resolver.keepCommittedSince(FIRST_EPOCH);
    highWatermark.setLeader(LAST_EPOCH_START);
    highWatermark.followLeader(log);

    assertThat(resolver.resolveDivergence(FIRST_EPOCH, HIGH_WATERMARK, LEADER_LOG_START, step))
        .isEqualTo(new Resolution.LeaderLacksCommittedRecords());
  }

  @Test
  void a_follower_that_has_fallen_behind_the_log_start_of_its_leader_is_not_ahead_of_that_leader() {
    resolver.keepCommittedSince(FIRST_EPOCH);
    highWatermark.setLeader(LEADER_LOG_END);
    long leaderStart = LOG_END + 1;
    var leaderOffsets =
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE, LAST_EPOCH, leaderStart, leaderStart, LEADER_LOG_END);

    assertThat(resolver.resolveOutOfRange(leaderOffsets, step))
        .isEqualTo(new Resolution.Discard(new LogRestarted(leaderStart)));
  }

  private static OffsetsForLeaderEpochResponse leaderOffsets(int epoch, long endOffset) {
    return new OffsetsForLeaderEpochResponse(
        ErrorCode.NONE, epoch, endOffset, LEADER_LOG_START, LEADER_LOG_END);
  }
}
