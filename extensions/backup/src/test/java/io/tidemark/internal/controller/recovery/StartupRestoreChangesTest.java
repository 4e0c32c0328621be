package io.tidemark.internal.controller.recovery;

import static io.tidemark.internal.protocol.metadata.RestoreOrder.NO_CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.decision.BackupChanges;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BackupsImage;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.RestoreState.Phase;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** The controller of a new cluster whose nodes have {@code tidemark.restore.from}. */
class StartupRestoreChangesTest {
  private static final RestoreOrder ORDER =
      new RestoreOrder("/store", NO_CLUSTER, Long.MAX_VALUE, false);
  private static final Backup BACKUP = new Backup(new UUID(7, 7), 1, 1);
  private static final BackupManifest OF_LEVEL_1 =
      new BackupManifest(
          BACKUP,
          MetadataImage.EMPTY.apply(0, new MetadataRecord.FeatureLevelSet(FeatureLevel.of(1))),
          Map.of());

  /** Supports a higher feature level than the backup has. */
  private static final BuildVersion BUILD = new BuildVersion("2.0", 1, 2);

  private final ControllerFixture cluster =
      new ControllerFixture(ControllerSettings.DEFAULT, BUILD, 0);
  private int starts;
  private long token;

  private RegisterBroker node(int id, RestoreOrder order) {
    return BrokerFixtures.withRestoreOrder(
        order,
        BrokerFixtures.withBuild(
            BUILD, ControllerFixture.registration(id, ++starts, /* clean= */ true, id)));
  }

  private void start(int id, RestoreOrder order) {
    cluster.register(node(id, order));
    cluster.heartbeat(id);
    cluster.send(new ControllerInput.CheckFeatureLevel(List.of()));
  }

  private ErrorCode decide(MetadataDecision decision) {
    cluster.send(new ControllerInput.LocalDecision(--token, decision));
    return cluster.responses.get(token).error();
  }

  private ErrorCode begin(long timeMs) {
    var restore =
        new RestoreState(
            Phase.NONE,
            "/store",
            BACKUP,
            timeMs,
            RestoreState.TopicCopy.NONE,
            /* fencedBelow= */ 0);
    return decide(BackupChanges.beginClusterRestore(OF_LEVEL_1, restore, RestoreOrigin.NONE));
  }

  private void restore(RestoreOrder order) {
    start(1, order);
    begin(order.timeMs());
    decide(BackupChanges.completeEmptinessCheck(OF_LEVEL_1, true));
    decide(BackupChanges.restoreNextBatch(OF_LEVEL_1, 1));
    decide(BackupChanges.markRestoreOpen());
  }

  /** As a node with a snapshot sees it. */
  private BackupsImage backups() {
    return MetadataSnapshotCodec.load(
            MetadataSnapshotCodec.encode(cluster.image),
            cluster.image.nextOffset(),
            MetadataRecordCodec::decode)
        .backups();
  }

  @Test
  void
      the_restore_setting_on_one_node_blocks_client_requests_until_that_node_restarts_without_it() {
    start(1, ORDER);
    start(2, RestoreOrder.NONE);

    assertTrue(backups().isClosedForRestore());
    assertEquals(ErrorCode.RESTORING, cluster.errorOf(new InitProducerId()));
    assertEquals(
        ErrorCode.RESTORING,
        cluster.errorOf(new CreateTopic(cluster.newTopicId(), "orders", 1, 1, Map.of())));

    start(1, RestoreOrder.NONE);

    assertEquals(ErrorCode.NONE, cluster.errorOf(new InitProducerId()));
  }

  @Test
  void at_first_start_a_node_without_the_restore_setting_cannot_register_until_all_voters_agree() {
    StartupRestoreChanges orders = new StartupRestoreChanges(0);
    List<Voter> voters =
        List.of(new Voter(1, new UUID(1, 0), "a:1"), new Voter(2, new UUID(2, 0), "b:1"));
    Predicate<ControllerRequest> waits =
        it -> orders.checkRequestAtFirstStart(it, cluster.image, voters, 0) != null;

    assertTrue(waits.test(new InitProducerId()));
    assertTrue(waits.test(node(1, RestoreOrder.NONE)));
    assertFalse(waits.test(node(2, ORDER)));
    assertTrue(waits.test(node(1, RestoreOrder.NONE)));
    assertFalse(waits.test(node(2, RestoreOrder.NONE)));
  }

  @Test
  void a_cluster_with_data_ignores_the_restore_setting() {
    start(1, RestoreOrder.NONE);
    cluster.createTopic("orders", 1, Map.of());

    start(2, ORDER);

    assertFalse(backups().isClosedForRestore());
  }

  @Test
  void a_partly_restored_cluster_stays_closed_after_a_restart_without_the_restore_setting() {
    start(1, ORDER);
    begin(Long.MAX_VALUE);

    start(1, RestoreOrder.NONE);

    assertTrue(backups().isClosedForRestore());
  }

  @Test
  void a_finished_restore_is_not_repeated_and_keeps_the_feature_level_of_the_backup() {
    restore(ORDER);
    cluster.request(new ControllerRequest.FinishRestore());
    start(1, ORDER);

    assertFalse(backups().pausesSideEffects());
    assertEquals(Phase.NONE, backups().restore().phase());
    assertEquals(1, cluster.image.features().level().number());
  }

  @Test
  void a_point_in_time_restore_opens_the_cluster_with_side_effects_paused() {
    restore(new RestoreOrder("/store", NO_CLUSTER, 5, false));

    assertTrue(backups().pausesSideEffects());
    assertEquals(Phase.OPEN, backups().restore().phase());
  }

  @Test
  void restoring_a_backup_into_a_cluster_with_a_higher_feature_level_is_rejected() {
    start(1, RestoreOrder.NONE);

    assertEquals(ErrorCode.UNSUPPORTED_VERSION, begin(Long.MAX_VALUE));
  }

  @Test
  void side_effects_stay_paused_across_restarts_until_the_restore_is_finished() {
    restore(ORDER);
    start(1, RestoreOrder.NONE);

    assertFalse(backups().isClosedForRestore());
    assertTrue(backups().pausesSideEffects());

    cluster.request(new ControllerRequest.FinishRestore());

    assertFalse(backups().pausesSideEffects());
  }

  @Test
  void a_forked_cluster_starts_with_side_effects_paused() {
    restore(ORDER);
    cluster.request(new ControllerRequest.FinishRestore());

    assertTrue(
        ForcedQuorumRecovery.fork(cluster.image, new UUID(8, 8)).backups().pausesSideEffects());
  }
}
