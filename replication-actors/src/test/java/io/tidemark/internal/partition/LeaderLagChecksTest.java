package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a leader reacts to a follower that lags, and to its own disk being slow. */
class LeaderLagChecksTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int LAGGARD = 3;
  private static final int EPOCH = 1;
  private static final long STEP_MS = 50;
  private static final ReplicaSettings SETTINGS = ReplicaSettings.DEFAULT;

  private final ReplicaScenario scenario = new ReplicaScenario(SETTINGS, LEADER, FOLLOWER, LAGGARD);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);
  private final ScenarioReplica leader = scenario.replica(LEADER);

  @Test
  void a_silent_follower_is_removed_at_the_first_lag_check_after_the_maximum_lag_time() {
    long checkIntervalMs = SETTINGS.lagTimeMaxMs() / 2;
    scenario.isolate(FOLLOWER);
    scenario.isolate(LAGGARD);
    electWithIsr(LEADER, LAGGARD);
    assertThat(leader.core.nextDeadline(scenario.now())).isGreaterThan(scenario.now());

    scenario.advanceMs(SETTINGS.lagTimeMaxMs() - 1);
    scenario.advanceMs(checkIntervalMs - 1);
    assertThat(scenario.proposals).isEmpty();

    scenario.advanceMs(1);
    assertThat(scenario.proposals.remove().isr()).containsExactly(LEADER);
  }

  @Test
  void the_leader_reports_follower_lag_only_once_a_follower_lacks_records() {
    electWithIsr(LEADER, FOLLOWER, LAGGARD);
    assertThat(leader.core.followersLagSinceNanos()).isEqualTo(Long.MAX_VALUE);

    scenario.isolate(LAGGARD);
    replicate("a");

    assertThat(leader.core.followersLagSinceNanos()).isEqualTo(scenario.now());
  }

  @Test
  void a_write_is_acknowledged_in_the_step_that_finds_a_joining_follower_too_slow() {
    scenario.isolate(LAGGARD);
    electWithIsr(LEADER, FOLLOWER);
    replicate("a");
    scenario.fetchAs(LAGGARD, LEADER, /* offset= */ 0, /* lastEpoch= */ -1);
    replicate("b");
    scenario.fetchAs(LAGGARD, LEADER, /* offset= */ 1, EPOCH);
    long write = replicate("c");
    runFor(SETTINGS.slowFollowerTimeMaxMs() - STEP_MS);
    assertThat(scenario.produceResponse(write)).isNull();

    var nextWrite =
        new ReplicaInput.RequestReceived(
            /* token= */ -1,
            new ProduceRequest(PARTITION, Acks.ALL, ScenarioBatches.batch("d")),
            /* internal= */ false,
            ScenarioBatches.TIMESTAMP);
    List<ReplicaEffect> step = leader.core.on(nextWrite, scenario.now() + STEP_MS * MS);

    assertThat(step)
        .anyMatch(
            effect ->
                effect instanceof ReplicaEffect.Respond respond
                    && respond.token() == write
                    && respond.response().error() == ErrorCode.NONE);
  }

  @Test
  void
      a_stalled_write_that_the_followers_have_finished_is_reported_once_after_the_maximum_flush_time() {
    stallLeadersWrite();

    runFor(SETTINGS.flushTimeMaxMs() - STEP_MS);
    assertThat(effects.all(ReplicaEffect.DiskIsSlow.class)).isEmpty();

    runFor(STEP_MS);
    assertThat(effects.all(ReplicaEffect.DiskIsSlow.class)).hasSize(1);

    runFor(SETTINGS.flushTimeMaxMs());
    assertThat(effects.all(ReplicaEffect.DiskIsSlow.class)).hasSize(1);
  }

  @Test
  void a_slow_write_that_finishes_within_the_maximum_flush_time_is_not_reported() {
    stallLeadersWrite();
    runFor(SETTINGS.flushTimeMaxMs() / 2);

    scenario.resumeDisks();
    runFor(2 * SETTINGS.flushTimeMaxMs());

    assertThat(effects.all(ReplicaEffect.DiskIsSlow.class)).isEmpty();
  }

  private void stallLeadersWrite() {
    scenario.isolate(LAGGARD);
    electWithIsr(LEADER, FOLLOWER);
    scenario.pauseDisks();
    replicate("a");
    scenario.completeWrite(FOLLOWER);
    scenario.runUntilIdle();
  }

  private void electWithIsr(Integer... isr) {
    scenario.elect(LEADER, EPOCH, isr);
    scenario.runUntilIdle();
  }

  private long replicate(String value) {
    long write = scenario.produce(LEADER, Acks.ALL, value);
    scenario.runUntilIdle();
    return write;
  }

  private void runFor(long millis) {
    for (long passed = 0; passed < millis; passed += STEP_MS) {
      scenario.advanceMs(STEP_MS);
      scenario.runUntilIdle();
    }
  }
}
