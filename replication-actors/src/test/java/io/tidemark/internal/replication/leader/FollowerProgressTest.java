package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.controller.QuorumDescription;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests what a leader concludes from a follower's fetches about its lag and its liveness. */
class FollowerProgressTest {
  private static final int FOLLOWER = 2;
  private static final long BROKER_EPOCH = 0;
  private static final long LEADER_END = 10;
  private static final long TRACKED_SINCE = 1_000 * MS;
  private static final long FETCHED_AT = 2_000 * MS;
  private static final long TIMEOUT = 500 * MS;

  private final FollowerProgress progress =
      FollowerProgress.initial(TRACKED_SINCE, /* inSync= */ false);

  @Test
  void the_lag_counts_from_the_last_fetch_at_the_log_end_of_the_leader() {
    progress.recordFetch(LEADER_END, BROKER_EPOCH, LEADER_END, FETCHED_AT);

    assertThat(progress.laggingSinceNanos(LEADER_END)).isEqualTo(Long.MAX_VALUE);
    assertThat(progress.laggingSinceNanos(LEADER_END + 1)).isEqualTo(FETCHED_AT);
  }

  @Test
  void a_follower_that_restarts_with_fewer_records_no_longer_counts_as_caught_up() {
    progress.recordFetch(LEADER_END, BROKER_EPOCH, LEADER_END, FETCHED_AT);

    progress.recordFetch(LEADER_END - 1, BROKER_EPOCH + 1, LEADER_END, FETCHED_AT);

    assertThat(progress.isCaughtUp(LEADER_END, FETCHED_AT, TIMEOUT)).isFalse();
  }

  @Test
  void a_fetch_counts_as_recent_up_to_and_including_the_timeout() {
    progress.recordFetch(LEADER_END, BROKER_EPOCH, LEADER_END, FETCHED_AT);

    assertThat(progress.hasFetchedWithin(TIMEOUT, FETCHED_AT + TIMEOUT)).isTrue();
    assertThat(progress.hasFetchedWithin(TIMEOUT, FETCHED_AT + TIMEOUT + 1)).isFalse();
  }

  @Test
  void the_delay_doubles_after_a_wake_up_request() {
    progress.recordWakeUp(TRACKED_SINCE);

    assertThat(progress.nextWakeUpNanos(TIMEOUT)).isEqualTo(TRACKED_SINCE + 2 * TIMEOUT);
  }

  @Test
  void the_description_has_the_times_since_the_last_fetch_and_since_the_follower_was_caught_up() {
    var directory = new UUID(1, 2);
    long sinceCaughtUpMs = 300;
    long sinceFetchMs = 100;
    long now = FETCHED_AT + sinceCaughtUpMs * MS;
    progress.setDirectoryId(directory);
    progress.recordFetch(LEADER_END, BROKER_EPOCH, LEADER_END, FETCHED_AT);
    progress.recordFetch(LEADER_END, BROKER_EPOCH, LEADER_END + 1, now - sinceFetchMs * MS);

    assertThat(progress.describe(FOLLOWER, now))
        .isEqualTo(
            new QuorumDescription.Replica(
                FOLLOWER, directory, LEADER_END, sinceFetchMs, sinceCaughtUpMs));
  }
}
