package io.tidemark.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.common.Acks;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Follows the fetch settings and the lag time from the text of a configuration file to the
 * behaviour of a leader and a follower. The replicas run on a virtual clock, so the tests can check
 * both sides of each limit. {@code ReplicationSettingsClusterTest} shows that real nodes pass these
 * settings to their replicas, and covers the throttled rate.
 */
class ReplicationSettingsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;

  private ReplicaScenario scenario;

  @Test
  void fetch_max_bytes_limits_how_many_records_a_follower_gets_with_one_fetch() {
    startWith("fetch-max-bytes = 2500");
    scenario.crash(FOLLOWER);
    for (int i = 0; i < 6; i++) {
      produceBytes(1_000);
    }
    List<Long> fetchOffsets = new ArrayList<>();
    scenario.onSend =
        packet -> {
          if (packet.isRequest(FetchRequest.class)) {
            fetchOffsets.add(packet.fetch().fetchOffset());
          }
        };

    scenario.restart(FOLLOWER);
    scenario.settle();

    assertThat(fetchOffsets).containsOnly(0L, 2L, 4L, 6L);
  }

  @Test
  void fetch_min_bytes_holds_records_back_until_enough_have_arrived() {
    startWith("fetch-min-bytes = 2500");

    produceBytes(1_000);
    produceBytes(1_000);
    assertThat(replicatedRecords()).isZero();

    produceBytes(1_000);
    assertThat(replicatedRecords()).isEqualTo(3);
  }

  @Test
  void fetch_wait_max_ends_the_wait_for_the_minimum_size() {
    startWith("fetch-wait-max = 3 s, fetch-min-bytes = 2500");
    produceBytes(10);

    passMillis(2_900);
    assertThat(replicatedRecords()).isZero();

    passMillis(200);
    assertThat(replicatedRecords()).isEqualTo(1);
  }

  @Test
  void an_idle_followers_fetch_waits_beyond_fetch_wait_max_and_ignores_fetch_min_bytes() {
    startWith("fetch-wait-max = 100 ms, fetch-min-bytes = 2500");
    passMillis(1_000);
    List<ReplicaScenario.Packet> sent = new ArrayList<>();
    scenario.onSend = sent::add;

    passMillis(60_000);
    assertThat(sent).isEmpty();

    produceBytes(10);
    assertThat(replicatedRecords()).isEqualTo(1);
  }

  @Test
  void a_crashed_follower_is_removed_from_the_isr_only_after_replica_lag_time_max() {
    startWith("replica-lag-time-max = 7 s");
    scenario.crash(FOLLOWER);
    produceBytes(10);

    passMillis(6_900);
    assertThat(scenario.state().isr()).containsExactly(LEADER, FOLLOWER);

    // As in Kafka, the leader checks its followers twice per lag time.
    passMillis(200 + 3_500);
    assertThat(scenario.state().isr()).containsExactly(LEADER);
  }

  private void startWith(String replicationSettings) {
    Config config =
        ConfigFactory.load(
            ConfigFactory.parseString(
                """
                tidemark.broker.id = 1
                tidemark.controller.voters = ["localhost:25520"]
                tidemark.replication { %s }
                """
                    .formatted(replicationSettings)));
    scenario = new ReplicaScenario(TidemarkSettings.from(config).replication(), LEADER, FOLLOWER);
    scenario.elect(LEADER, /* leaderEpoch= */ 0, LEADER, FOLLOWER);
    scenario.runUntilIdle();
  }

  private void produceBytes(int size) {
    scenario.produce(LEADER, Acks.LEADER, "x".repeat(size));
    scenario.runUntilIdle();
  }

  private void passMillis(int millis) {
    for (int passed = 0; passed < millis; passed += 50) {
      scenario.advanceMs(50);
      scenario.runUntilIdle();
    }
  }

  private long replicatedRecords() {
    return scenario.replica(FOLLOWER).endOffset();
  }
}
