package io.tidemark.internal.controller.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A partition on the nodes 1 and 2 whose records no replica has any more. */
class LostPartitionsTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private final PartitionId orders = new PartitionId(cluster.newTopicId(), 0);
  private int run = 1;

  LostPartitionsTest() {
    cluster.request(
        new CreateTopic(
            orders.topicId(),
            "orders",
            /* partitions= */ 1,
            /* replicationFactor= */ 2,
            Map.of(),
            List.of(List.of(1, 2)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    cluster.addVoters(1, 2, 3);
  }

  private void recoverOn(int survivor, PartitionId... removedLogs) {
    cluster.image = ForcedQuorumRecovery.recover(cluster.image, cluster.voters, survivor);
    cluster.send(
        new ControllerInput.Activated(
            ++run, cluster.image, cluster.image.nextOffset(), /* wallClockMs= */ 0));
    for (int id = 1; id <= 3; id++) {
      cluster.restartWithoutLogs(id, run, List.of(removedLogs));
      cluster.setLogEnd(id, /* lastEpoch= */ -1, /* endOffset= */ 0);
    }
    cluster.tick();
  }

  private void assertLostUntilAccepted() {
    cluster.tick();
    assertEquals(PartitionState.NO_LEADER, cluster.state(orders).leader());
    assertTrue(cluster.image.isLost(orders));

    cluster.request(new ElectLeader("orders", 0, true));
    cluster.tick();

    assertEquals(1, cluster.state(orders).leader());
    assertFalse(cluster.image.isLost(orders));
  }

  @Test
  void a_partition_whose_replicas_all_have_new_disks_stays_offline_until_an_unclean_election() {
    for (int id = 1; id <= 2; id++) {
      cluster.reportCrash(id);
    }
    cluster.expireFencedBrokers();
    for (int id = 1; id <= 2; id++) {
      cluster.register(id, /* incarnation= */ 2, /* clean= */ true, 10 + id);
      cluster.heartbeat(id);
      cluster.setLogEnd(id, /* lastEpoch= */ -1, /* endOffset= */ 0);
    }

    assertLostUntilAccepted();
  }

  @Test
  void
      a_partition_with_only_empty_replicas_stays_offline_after_a_forced_recovery_on_another_node() {
    recoverOn(3);

    assertLostUntilAccepted();
  }

  @Test
  void a_lost_partition_stays_offline_after_a_second_forced_recovery_on_an_empty_replica() {
    recoverOn(3);
    recoverOn(1);

    assertLostUntilAccepted();
  }

  @Test
  void a_partition_stays_offline_after_a_forced_recovery_on_a_replica_that_had_not_caught_up() {
    cluster.restartWithoutLogs(1, /* incarnation= */ 100, List.of(orders));
    recoverOn(1);

    assertLostUntilAccepted();
  }

  @Test
  void a_partition_stays_offline_after_a_forced_recovery_on_a_replica_whose_log_was_removed() {
    recoverOn(1, orders);

    assertLostUntilAccepted();
  }

  @Test
  void a_lost_partition_gets_a_leader_when_a_replica_returns_with_its_old_disk() {
    recoverOn(3);

    cluster.restartCleanly(2, /* incarnation= */ 100);
    cluster.setLogEnd(2, /* lastEpoch= */ 0, /* endOffset= */ 10);
    cluster.tick();

    assertEquals(2, cluster.state(orders).leader());
  }

  @Test
  void an_empty_partition_gets_a_leader_after_a_forced_recovery_on_an_in_sync_replica() {
    recoverOn(1);

    assertEquals(1, cluster.state(orders).leader());
  }
}
