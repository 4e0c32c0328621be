package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.LOG_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.MAX_BYTES;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.followerFetch;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a leader limits the bytes that it has pushed and the follower has not acknowledged. */
class PushWindowTest {
  private static final long PUSHED_END = LOG_END + 1;
  private static final long PUSHED_AT = 1_000 * MS;
  private static final int HALF_WINDOW = MAX_BYTES / 2;

  private final PushWindow window = new PushWindow();
  private final List<Long> caughtUpTimes = new ArrayList<>();

  @BeforeEach
  void pushHalfAWindow() {
    fetch(LOG_END, /* acceptsPushes= */ true);
    window.recordPush(PUSHED_END, HALF_WINDOW, PUSHED_AT);
  }

  @Test
  void pushes_may_fill_the_window_but_not_exceed_it() {
    assertThat(window.canPush(PUSHED_END, HALF_WINDOW)).isTrue();
    assertThat(window.canPush(PUSHED_END, HALF_WINDOW + 1)).isFalse();
  }

  @Test
  void an_acknowledgement_frees_the_window_and_marks_the_follower_caught_up_as_of_the_push() {
    fetch(PUSHED_END, /* acceptsPushes= */ true);

    assertThat(window.canPush(PUSHED_END, MAX_BYTES)).isTrue();
    assertThat(caughtUpTimes).containsExactly(PUSHED_AT);
  }

  @Test
  void pushed_records_are_in_transit_until_the_follower_fetches_past_them() {
    assertThat(window.isInTransit(followerFetch(LOG_END))).isTrue();

    fetch(PUSHED_END, /* acceptsPushes= */ true);

    assertThat(window.isInTransit(followerFetch(LOG_END))).isFalse();
  }

  @Test
  void a_repeated_push_occupies_the_window_only_once() {
    window.recordPush(PUSHED_END, HALF_WINDOW, PUSHED_AT);

    assertThat(window.canPush(PUSHED_END, HALF_WINDOW)).isTrue();
  }

  @Test
  void nothing_is_in_transit_to_a_follower_that_no_longer_accepts_pushes() {
    fetch(LOG_END, /* acceptsPushes= */ false);

    assertThat(window.isInTransit(followerFetch(LOG_END))).isFalse();
  }

  private void fetch(long offset, boolean acceptsPushes) {
    FetchRequest request = followerFetch(offset);
    window.recordFetch(
        request, (Fetcher.Follower) request.fetcher(), acceptsPushes, caughtUpTimes::add);
  }
}
