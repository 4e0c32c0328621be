package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.Test;

class FetchRetryPacerTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  @Test
  void fetch_retries_to_one_node_are_spaced_out_and_do_not_delay_retries_to_another_node() {
    FetchRetryPacer pacer = new FetchRetryPacer();

    for (int i = 0; i < 10_000; i++) {
      assertEquals(i * FetchRetryPacer.SPACING_NANOS, pacer.reserve(LEADER, 0));
    }

    assertEquals(0, pacer.reserve(FOLLOWER, 0));
  }

  @Test
  void the_long_backoff_of_one_follower_delays_no_other_follower() {
    ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
    scenario.elect(LEADER, /* leaderEpoch= */ 0, LEADER, FOLLOWER);
    scenario.decide(LEADER, /* leaderEpoch= */ 1, LEADER, FOLLOWER);
    scenario.sendViewTo(FOLLOWER);
    for (int i = 0; i < 5; i++) {
      scenario.advanceMs(1_000);
      scenario.runUntilIdle();
    }
    long now = scenario.now();
    assertThat(scenario.replica(FOLLOWER).core.nextDeadline(now))
        .isGreaterThan(now + 500 * ReplicaScenario.MS);

    long other = scenario.replica(FOLLOWER).throttle.retries().reserve(LEADER, now);

    assertThat(other).isLessThanOrEqualTo(now + FetchRetryPacer.SPACING_NANOS);
  }
}
