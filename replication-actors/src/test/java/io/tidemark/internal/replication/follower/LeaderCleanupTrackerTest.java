package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.replication.follower.FollowerCoreFixture.IDENTITY;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.committedLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse.Cleaned;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaStep;
import org.junit.jupiter.api.Test;

/** Tests a follower whose leader has compacted its log beyond the follower's log end. */
class LeaderCleanupTrackerTest {
  private static final long COMPACTED_END = 10;
  private static final Cleaned COMPACTED =
      new Cleaned(COMPACTED_END, /* pass= */ 1, /* tombstonesRemovedBelow= */ 0, COMPACTED_END);

  private final LeaderCleanupTracker tracker = new LeaderCleanupTracker(IDENTITY);
  private final ReplicaStep step = new ReplicaStep(0);

  @Test
  void dropping_a_log_with_records_is_logged_as_a_warning() {
    assertThat(tracker.followCompaction(committedLog(), COMPACTED, step))
        .isInstanceOf(LogRestarted.class);
    assertThat(step.effects())
        .singleElement()
        .matches(effect -> effect instanceof Report report && report.warning());
  }

  @Test
  void the_copy_starts_again_if_a_repair_changes_the_compacted_range_without_a_new_pass() {
    LogState copying =
        LogState.EMPTY.apply(tracker.followCompaction(LogState.EMPTY, COMPACTED, step));
    var repaired =
        new Cleaned(
            COMPACTED_END,
            COMPACTED.pass(),
            /* tombstonesRemovedBelow= */ COMPACTED_END,
            COMPACTED_END);

    assertThat(tracker.followCompaction(copying, COMPACTED, step)).isNull();
    assertThat(tracker.followCompaction(copying, repaired, step)).isInstanceOf(LogRestarted.class);
  }
}
