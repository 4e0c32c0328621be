package io.tidemark.internal.backup.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicRestored;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * A forced recovery of the controller quorum can bring back the metadata of a restore that had
 * finished.
 */
class RestoreAfterQuorumRecoveryTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);

  private void succeeds(ControllerRequest request) {
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
  }

  @Test
  void after_a_forced_recovery_from_metadata_of_an_unfinished_restore_the_longest_log_is_elected() {
    succeeds(
        new CreateTopic(
            cluster.newTopicId(),
            "orders",
            /* partitions= */ 1,
            /* replicationFactor= */ 2,
            Map.of(),
            List.of(List.of(1, 2)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    PartitionId orders = cluster.image.partitionsOf("orders").get(0);
    cluster.addVoters(1, 2, 3);
    MetadataImage filling =
        cluster.image.apply(cluster.image.nextOffset(), new TopicRestored(orders.topicId(), true));
    cluster.image = ForcedQuorumRecovery.recover(filling, cluster.voters, 1);
    cluster.send(
        new ControllerInput.Activated(
            2, cluster.image, cluster.image.nextOffset(), /* wallClockMs= */ 0));
    cluster.restartCleanly(1, /* incarnation= */ 2);
    cluster.restartCleanly(2, /* incarnation= */ 2);
    cluster.setLogEnd(1, /* lastEpoch= */ 0, /* endOffset= */ 10);
    cluster.setLogEnd(2, /* lastEpoch= */ 1, /* endOffset= */ 20);
    cluster.tick();

    cluster.send(
        new ControllerInput.LocalDecision(
            -1,
            BackupChanges.openTopic(cluster.image.topicsByName().get("orders"), cluster.image)));
    cluster.tick();
    cluster.tick();

    assertEquals(2, cluster.state(orders).leader());
  }
}
