package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.votedFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.log.LogState;
import org.junit.jupiter.api.Test;

/** Tests that {@link EpochLimits} are relative to the current epoch, even in a very old cluster. */
class CorruptEpochThresholdTest {
  private static final int LOG_EPOCH = 100_000_000;

  private static LogState logWithVoteIn(int epoch) {
    return LogState.EMPTY
        .apply(records(LOG_EPOCH, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 0))
        .apply(votedFor(epoch, 2));
  }

  @Test
  void a_message_may_raise_the_epoch_by_the_maximum_increase_but_not_by_more() {
    int highestEpoch = LOG_EPOCH + EpochLimits.MAX_INCREASE;

    assertTrue(EpochLimits.isPlausible(LOG_EPOCH, highestEpoch));
    assertFalse(EpochLimits.isPlausible(LOG_EPOCH, highestEpoch + 1));
  }

  @Test
  void a_stored_epoch_is_damaged_only_beyond_the_maximum_distance_from_the_log() {
    int highestEpoch = LOG_EPOCH + EpochLimits.MAX_ABOVE_LOG;

    assertFalse(EpochLimits.isDamaged(logWithVoteIn(highestEpoch)));
    assertTrue(EpochLimits.isDamaged(logWithVoteIn(highestEpoch + 1)));
  }

  @Test
  void a_repaired_epoch_is_above_the_epoch_of_the_log_and_plausible_to_the_other_voters() {
    int repaired = EpochLimits.repairedEpoch(logWithVoteIn(Integer.MAX_VALUE));

    assertThat(repaired).isGreaterThan(LOG_EPOCH);
    assertTrue(EpochLimits.isPlausible(LOG_EPOCH, repaired));
  }
}
