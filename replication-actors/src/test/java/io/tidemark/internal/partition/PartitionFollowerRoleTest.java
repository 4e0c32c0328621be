package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a partition's follower serves consumers, and how it copies records when its disk is
 * nearly full.
 */
class PartitionFollowerRoleTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int WAIT_MS = 10_000;
  private static final int MAX_BYTES = 1 << 20;
  private static final long FULL_DISK_PAUSE_MS = 1_000;
  private static final ReplicaInput.DiskSpace NEARLY_FULL =
      new ReplicaInput.DiskSpace(/* freeBytes= */ 1, "nearly full");
  private static final ReplicaInput.DiskSpace ONLY_RESERVE_LEFT =
      new ReplicaInput.DiskSpace(/* freeBytes= */ 0, "full");

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);
  private final ScenarioReplica follower = scenario.replica(FOLLOWER);

  @Test
  void a_follower_with_a_nearly_full_disk_drops_records_and_fetches_them_again_after_a_pause() {
    electLeader();
    follower.diskSpace = NEARLY_FULL;
    replicate("a");
    follower.diskSpace = ReplicaInput.DiskSpace.UNLIMITED;

    scenario.advanceMs(FULL_DISK_PAUSE_MS - 1);
    scenario.runUntilIdle();
    assertThat(follower.endOffset()).isZero();

    scenario.advanceMs(1);
    scenario.runUntilIdle();
    assertThat(follower.endOffset()).isOne();
  }

  @Test
  void a_follower_of_an_internal_topic_copies_records_until_only_the_reserved_space_is_left() {
    scenario.withTopicConfig(ScenarioTopics.INTERNAL);
    electLeader();

    follower.diskSpace = NEARLY_FULL;
    replicate("a");
    follower.diskSpace = ONLY_RESERVE_LEFT;
    replicate("b");

    assertThat(follower.endOffset()).isOne();
  }

  @Test
  void a_follower_that_catches_up_without_a_reassignment_does_not_use_the_reassignment_quota() {
    follower.throttle.reassignments().setRate(1);
    scenario.replica(LEADER).withBatch("a");

    scenario.electAlone(LEADER, /* leaderEpoch= */ 1);
    scenario.settle();

    assertThat(follower.endOffset()).isOne();
    assertThat(follower.throttle.reassignments().availableAtNanos(scenario.now()))
        .isEqualTo(scenario.now());
  }

  @Test
  void
      the_fetch_that_acknowledges_a_slow_write_tells_the_leader_that_a_local_consumer_still_waits() {
    electLeader();
    scenario.sendRequest(
        FOLLOWER,
        FetchRequest.forConsumer(
            PARTITION, /* leaderEpoch= */ -1, /* offset= */ 0, WAIT_MS, MAX_BYTES),
        /* internal= */ true);
    scenario.pauseDisks();
    replicate("a");
    follower.disk.persist();

    List<ReplicaEffect> step =
        follower.core.on(
            new ReplicaInput.LogPersisted(follower.disk.state()), scenario.now() + 100 * MS);

    assertThat(step)
        .filteredOn(ReplicaEffect.Send.class::isInstance)
        .map(effect -> (FetchRequest) ((ReplicaEffect.Send) effect).request())
        .map(fetch -> ((Fetcher.Follower) fetch.fetcher()).hasWaitingConsumers())
        .containsExactly(true);
  }

  @Test
  void a_read_committed_consumer_gets_no_records_of_an_open_transaction_from_a_follower() {
    scenario.replica(LEADER).withBatch("a").withOpenTransaction();
    electLeader();
    var consumer = new Fetcher.Consumer(/* rack= */ "", IsolationLevel.READ_COMMITTED);

    FetchResponse response =
        scenario.fetch(
            FOLLOWER,
            FetchRequest.of(
                consumer, PARTITION, /* leaderEpoch= */ -1, /* offset= */ 0, WAIT_MS, MAX_BYTES));

    assertThat(response.highWatermark()).isEqualTo(2);
    assertThat(ScenarioBatches.records(response.records())).hasSize(1);
  }

  @Test
  void a_fetch_at_the_high_watermark_that_may_not_wait_is_answered_without_reading_the_disk() {
    electLeader();

    long read = scenario.read(FOLLOWER, /* offset= */ 0, /* maxWaitMs= */ 0);

    assertThat(scenario.errorOf(read)).isEqualTo(ErrorCode.NONE);
    assertThat(effects.all(ReplicaEffect.ReadAndRespond.class)).isEmpty();
  }

  @Test
  void a_consumers_waiting_fetch_fails_when_the_leader_epoch_changes() {
    electLeader();
    long read = scenario.read(FOLLOWER, /* offset= */ 0, WAIT_MS);

    scenario.elect(LEADER, /* leaderEpoch= */ 2, LEADER, FOLLOWER);

    assertThat(scenario.errorOf(read)).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_follower_with_the_same_log_as_its_leader_is_not_ahead() {
    electLeader();
    replicate("a");

    assertThat(follower.core.isAheadOfLeader()).isFalse();
  }

  private void electLeader() {
    scenario.elect(LEADER, /* leaderEpoch= */ 1, LEADER, FOLLOWER);
    scenario.settle();
  }

  private void replicate(String value) {
    scenario.produce(LEADER, Acks.ALL, ScenarioBatches.batch(value), /* internal= */ true);
    scenario.runUntilIdle();
  }
}
