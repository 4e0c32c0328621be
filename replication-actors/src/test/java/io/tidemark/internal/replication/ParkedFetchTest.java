package io.tidemark.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A partition that was idle for two minutes, which is far beyond the lag time. */
class ParkedFetchTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final long SILENCE_MS = ReplicaSettings.DEFAULT.requestTimeoutMs();

  private final ReplicaScenario scenario =
      new ReplicaScenario(LEADER, FOLLOWER).withRetention(-1, 1);
  private final List<Packet> sent = new ArrayList<>();

  @BeforeEach
  void idle() {
    scenario.elect(LEADER, /* leaderEpoch= */ 0, LEADER, FOLLOWER);
    scenario.runUntilIdle();
    scenario.produce(LEADER, Acks.ALL, "first");
    passSeconds(120);
    scenario.onSend = sent::add;
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      scenario.runUntilIdle();
      scenario.advanceMs(250);
    }
    scenario.runUntilIdle();
  }

  private void loseNext(Predicate<Packet> which) {
    while (scenario.network.stream().noneMatch(which)) {
      if (scenario.network.isEmpty()) {
        scenario.advanceMs(1_000);
      } else {
        scenario.deliver(scenario.network.poll());
      }
    }
    scenario.intercept(which);
  }

  @Test
  void an_idle_partition_has_one_fetch_in_five_minutes_and_no_other_deadline() {
    long soonest = scenario.now() + 120_000 * ReplicaScenario.MS;
    assertThat(scenario.replica(LEADER).core.nextDeadline(scenario.now())).isGreaterThan(soonest);
    assertThat(scenario.replica(FOLLOWER).core.nextDeadline(scenario.now())).isGreaterThan(soonest);

    passSeconds(3_600);

    assertEquals(2 * 12, sent.size());
  }

  @Test
  void a_write_to_an_idle_partition_is_committed_without_waiting_for_a_timer() {
    long write = scenario.produce(LEADER, Acks.ALL, "second");
    scenario.runUntilIdle();

    assertEquals(ErrorCode.NONE, scenario.errorOf(write));
  }

  @Test
  void
      the_lag_of_a_parked_follower_counts_from_the_first_missing_record_and_not_from_its_last_fetch() {
    scenario.isolate(FOLLOWER);
    scenario.produce(LEADER, Acks.LEADER, "second");

    passSeconds(29);
    assertEquals(List.of(LEADER, FOLLOWER), scenario.state().isr());
    passSeconds(17);
    assertEquals(List.of(LEADER), scenario.state().isr());
  }

  @Test
  void after_a_lost_fetch_the_next_write_wakes_the_follower_at_once() {
    loseNext(it -> it.isRequest(FetchRequest.class));
    passSeconds(60);

    long write = scenario.produce(LEADER, Acks.ALL, "second");
    scenario.settle();

    assertEquals(ErrorCode.NONE, scenario.errorOf(write));
  }

  @Test
  void after_a_lost_fetch_response_and_a_lost_wakeup_the_leader_retries_the_wakeup() {
    long write = scenario.produce(LEADER, Acks.ALL, "second");
    scenario.intercept(it -> it.isResponse(FetchResponse.class));
    scenario.runUntilIdle();
    scenario.advanceMs(SILENCE_MS);
    scenario.intercept(it -> it.isRequest(WakeFollowerRequest.class));
    assertNull(scenario.produceResponse(write));

    scenario.advanceMs(2 * SILENCE_MS);
    scenario.runUntilIdle();

    assertEquals(ErrorCode.NONE, scenario.errorOf(write));
  }

  @Test
  void a_parked_follower_that_is_removed_from_the_isr_fetches_again_and_rejoins() {
    scenario.elect(LEADER, /* leaderEpoch= */ 0, LEADER);
    scenario.settle();

    assertEquals(List.of(LEADER, FOLLOWER), scenario.state().isr());
  }

  @Test
  void a_new_log_start_offset_reaches_a_parked_follower_at_once() {
    scenario.input(LEADER, new ReplicaInput.CheckRetention(Long.MAX_VALUE / 2, false));
    scenario.runUntilIdle();

    assertEquals(1, scenario.replica(FOLLOWER).startOffset());
  }

  @Test
  void a_latest_offset_request_leaves_the_fetch_parked() {
    assertEquals(1, scenario.latestOffset(LEADER).offset());

    assertTrue(sent.stream().noneMatch(it -> it.isRequest(FetchRequest.class)));
  }

  @Test
  void a_clients_request_for_a_negative_epoch_does_not_wake_the_follower() {
    var request =
        new OffsetsForLeaderEpochRequest(
            ReplicaScenario.PARTITION, /* leaderEpoch= */ 0, /* epoch= */ -1);

    scenario.input(
        FOLLOWER,
        new ReplicaInput.RequestReceived(
            /* token= */ -1, request, /* internal= */ false, scenario.wallClockMs()));

    assertEquals(List.of(), sent);
  }
}
