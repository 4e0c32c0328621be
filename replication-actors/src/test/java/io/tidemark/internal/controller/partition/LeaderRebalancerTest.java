package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicCreated;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Leaderships return to the replicas that the assignment prefers. */
class LeaderRebalancerTest {
  private static final long INTERVAL = ControllerSettings.DEFAULT.leaderBalanceInterval().toNanos();

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  private List<PartitionId> topic(int partitions) {
    TopicCreated created =
        (TopicCreated)
            controller.request(new CreateTopic(new UUID(5, 5), "orders", partitions, 3, Map.of()));
    return IntStream.range(0, partitions)
        .mapToObj(number -> new PartitionId(created.topicId(), number))
        .toList();
  }

  private void restartInTurn(List<PartitionId> partitions) {
    for (int id = 1; id <= 3; id++) {
      controller.reportCrash(id);
      controller.restartCleanly(id, /* incarnation= */ 2);
      for (PartitionId partition : partitions) {
        assertEquals(ErrorCode.NONE, controller.proposeIsr(partition, List.of(1, 2, 3)));
      }
    }
  }

  private void pass(long nanos) {
    for (long passed = 0; passed < nanos; passed += SECOND) {
      List.of(1, 2, 3).forEach(controller::heartbeat);
      controller.tickAt(controller.now + SECOND);
    }
  }

  private long balanced(List<PartitionId> partitions) {
    return partitions.stream()
        .map(controller::state)
        .filter(state -> state.leader() == state.replicas().get(0))
        .count();
  }

  @Test
  void after_a_rolling_restart_leadership_returns_to_the_preferred_replicas() {
    List<PartitionId> partitions = topic(9);
    restartInTurn(partitions);
    assertThat(balanced(partitions)).isLessThan(9);

    pass(INTERVAL);

    assertEquals(9, balanced(partitions));
    for (int id : List.of(1, 2, 3)) {
      assertEquals(3, partitions.stream().filter(p -> controller.state(p).leader() == id).count());
    }
  }

  @Test
  void moving_leadership_bumps_the_leader_epoch_and_keeps_the_isr() {
    PartitionId partition = topic(1).get(0);
    restartInTurn(List.of(partition));
    PartitionState before = controller.state(partition);
    assertThat(before.leader()).isNotEqualTo(before.replicas().get(0));

    pass(INTERVAL);

    PartitionState after = controller.state(partition);
    assertEquals(before.replicas().get(0), after.leader());
    assertEquals(before.leaderEpoch() + 1, after.leaderEpoch());
    assertEquals(before.isr(), after.isr());
  }

  @Test
  void a_preferred_replica_outside_the_isr_is_skipped_in_favour_of_the_next_replica() {
    PartitionId partition = topic(1).get(0);
    List<Integer> replicas = controller.state(partition).replicas();
    controller.reportCrash(replicas.get(0));
    controller.reportCrash(replicas.get(1));
    controller.restartCleanly(replicas.get(0), /* incarnation= */ 2);
    controller.restartCleanly(replicas.get(1), /* incarnation= */ 2);
    assertEquals(
        ErrorCode.NONE,
        controller.proposeIsr(partition, List.of(replicas.get(1), replicas.get(2))));
    assertEquals(replicas.get(2), controller.state(partition).leader());

    pass(INTERVAL);

    assertEquals(replicas.get(1), controller.state(partition).leader());
  }

  @Test
  void no_leadership_moves_before_the_balance_interval_has_passed() {
    List<PartitionId> partitions = topic(3);
    restartInTurn(partitions);
    int batches = controller.batches.size();

    pass(INTERVAL - 2 * SECOND);

    assertEquals(batches, controller.batches.size());
  }

  @Test
  void each_step_moves_a_bounded_number_of_leaders_and_the_next_step_continues() {
    List<PartitionId> partitions = topic(300);
    restartInTurn(partitions);
    long misplaced = 300 - balanced(partitions);
    assertThat(misplaced).isGreaterThan(LeaderRebalancer.MAX_MOVES);

    pass(INTERVAL + 3 * SECOND);

    assertEquals(300, balanced(partitions));
    controller.batches.stream()
        .skip(controller.batches.size() - 2)
        .forEach(
            batch -> {
              assertThat(batch.size()).isLessThanOrEqualTo(LeaderRebalancer.MAX_MOVES);
              assertTrue(batch.stream().allMatch(PartitionChanged.class::isInstance));
            });
  }

  @Test
  void
      leaders_of_a_topic_created_while_brokers_were_down_are_balanced_as_soon_as_the_isr_is_complete() {
    List.of(2, 3).forEach(controller::reportCrash);
    List<PartitionId> partitions = topic(6);
    assertEquals(2, balanced(partitions));

    List.of(2, 3).forEach(id -> controller.restartCleanly(id, /* incarnation= */ 2));
    partitions.forEach(
        it -> assertEquals(ErrorCode.NONE, controller.proposeIsr(it, List.of(1, 2, 3))));
    pass(2 * SECOND);

    assertEquals(6, balanced(partitions));
  }
}
