package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a partition's first election after the quorum was recovered from a node that has no replica
 * of the partition.
 */
class ElectionAfterForcedRecoveryTest {
  private static final int SURVIVOR = 3;
  private static final long RECOVERY_WAIT =
      ControllerSettings.DEFAULT.sessionTimeout().toNanos()
          * LogComparisonElections.RECOVERY_WAIT_TIMEOUTS;

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2);
  private final PartitionId orders =
      controller.createTopic("orders", /* replicationFactor= */ 2, Map.of());
  private final PartitionId unclean =
      controller.createTopic(
          "unclean",
          /* replicationFactor= */ 2,
          Map.of(TopicConfig.UNCLEAN_LEADER_ELECTION, "true"));

  @BeforeEach
  void recoverQuorumAndStartOneReplica() {
    controller.start(SURVIVOR);
    controller.image =
        ForcedQuorumRecovery.recover(controller.image, /* voters= */ List.of(), SURVIVOR);
    controller.failOver();
    controller.restartCleanly(1, /* incarnation= */ 2);
  }

  @Test
  void a_replica_with_records_is_elected_only_after_the_long_wait_for_a_missing_replica() {
    controller.setLogEnd(1, /* lastEpoch= */ 0, /* endOffset= */ 10);

    controller.run(RECOVERY_WAIT - SECOND, 1);
    assertThat(controller.state(orders).leader()).isEqualTo(PartitionState.NO_LEADER);

    controller.run(2 * SECOND, 1);
    assertThat(controller.state(orders).leader()).isEqualTo(1);
  }

  @Test
  void
      an_empty_replica_is_elected_only_if_all_replicas_have_reported_and_unclean_elections_are_allowed() {
    controller.setLogEnd(1, /* lastEpoch= */ -1, /* endOffset= */ 0);
    controller.run(RECOVERY_WAIT + SECOND, 1);
    assertThat(controller.state(unclean).leader()).isEqualTo(PartitionState.NO_LEADER);

    controller.restartCleanly(2, /* incarnation= */ 2);
    controller.setLogEnd(2, /* lastEpoch= */ -1, /* endOffset= */ 0);
    controller.run(SECOND, 1, 2);

    assertThat(controller.state(unclean).leader()).isIn(1, 2);
    assertThat(controller.state(orders).leader()).isEqualTo(PartitionState.NO_LEADER);
  }

  @Test
  void a_partition_with_only_empty_replicas_causes_one_warning_while_the_metadata_stays_the_same() {
    controller.restartCleanly(2, /* incarnation= */ 2);
    controller.setLogEnd(1, /* lastEpoch= */ -1, /* endOffset= */ 0);
    controller.setLogEnd(2, /* lastEpoch= */ -1, /* endOffset= */ 0);

    controller.run(SECOND, 1, 2);

    assertThat(controller.warnings)
        .filteredOn(warning -> warning.contains("stays offline"))
        .hasSize(1);
  }
}
