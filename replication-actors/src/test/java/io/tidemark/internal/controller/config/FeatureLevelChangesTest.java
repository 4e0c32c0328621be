package io.tidemark.internal.controller.config;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterSettings;
import io.tidemark.internal.protocol.controller.ControllerRequest.RaiseLevel;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FeatureLevelChangesTest {
  private static final BuildVersion OLD = new BuildVersion("1.0", 1, 1);
  private static final BuildVersion NEW = new BuildVersion("2.0", 1, 2);
  private static final List<Voter> VOTERS =
      Stream.of(1, 2, 3).map(id -> new Voter(id, new UUID(id, 0), "host" + id + ":1")).toList();

  private ControllerFixture controller = new ControllerFixture(ControllerSettings.DEFAULT, NEW, 1);
  private int starts;

  private ControllerResponse register(int id, BuildVersion build) {
    return controller.register(
        BrokerFixtures.withBuild(
            build, ControllerFixture.registration(id, ++starts, /* clean= */ true, id)));
  }

  private void startBrokers(BuildVersion build, int... ids) {
    for (int id : ids) {
      assertEquals(ErrorCode.NONE, register(id, build).error());
      controller.heartbeat(id);
    }
  }

  private int levelAfter(long nanos) {
    controller.now += nanos;
    controller.send(new ControllerInput.CheckFeatureLevel(VOTERS));
    return controller.image.features().level().number();
  }

  @Test
  void a_new_cluster_starts_at_the_highest_feature_level_that_all_voters_support() {
    for (BuildVersion last : List.of(OLD, NEW)) {
      controller = new ControllerFixture(ControllerSettings.DEFAULT, NEW, 0);
      startBrokers(NEW, 1, 2);
      assertEquals(0, levelAfter(SECOND));
      assertTrue(controller.errorOf(AlterSettings.pauseMoves(true)).isRetriable());

      startBrokers(last, 3);
      assertEquals(last.maxLevel(), levelAfter(0));
    }
  }

  @Test
  void a_new_cluster_sets_its_feature_level_after_a_timeout_if_a_voter_never_registers() {
    controller = new ControllerFixture(ControllerSettings.DEFAULT, NEW, 0);
    startBrokers(NEW, 1, 2);

    assertEquals(2, levelAfter(FeatureLevelChanges.FIRST_REGISTRATIONS_TIMEOUT_NANOS));
  }

  @Test
  void upgraded_nodes_write_no_new_record_and_can_roll_back_until_the_level_is_raised() {
    startBrokers(NEW, 1, 2, 3);
    assertEquals(1, levelAfter(100 * SECOND));
    int batches = controller.batches.size();

    assertEquals(
        "this AlterSettings needs feature level 2, but the cluster is at level 1; upgrade all nodes, and then run 'tidemark raise-feature-level'",
        controller.errorMessageOf(AlterSettings.pauseMoves(true)));
    assertEquals(batches, controller.batches.size());
    startBrokers(OLD, 2);
  }

  @Test
  void a_decision_with_a_record_above_the_current_feature_level_is_rejected_and_appends_nothing() {
    controller.send(
        new ControllerInput.LocalDecision(
            -7,
            changes -> {
              changes.add(
                  new MetadataRecord.SettingsChanged(
                      new SettingsOwner(SettingsOwner.Kind.QUOTA, ""), Map.of()));
              return new ControllerResponse.Done(ErrorCode.NONE);
            }));

    assertEquals(ErrorCode.UNSUPPORTED_VERSION, controller.responses.get(-7L).error());
    assertEquals(List.of(), controller.batches);
  }

  @Test
  void a_raised_level_allows_new_record_types_and_rejects_the_registration_of_an_old_build() {
    startBrokers(NEW, 1, 2, 3);
    ControllerResponse raised = new ControllerResponse.LevelRaised(ErrorCode.NONE, 2);

    assertEquals(raised, controller.request(new RaiseLevel()));
    assertEquals(raised, controller.request(new RaiseLevel()));
    assertEquals(ErrorCode.NONE, controller.errorOf(AlterSettings.pauseMoves(true)));
    assertEquals(
        new ControllerResponse.Failed(
            ErrorCode.UNSUPPORTED_VERSION,
            "Tidemark 1.0 supports only level 1, but the cluster is at feature level 2. Run Tidemark 2.0, or a later version that supports level 2"),
        register(2, OLD));
    assertEquals(NEW, controller.image.features().buildOf(2));
  }

  @Test
  void a_build_that_no_longer_supports_the_cluster_level_is_rejected_with_the_level_to_raise_to() {
    ControllerResponse rejection = register(1, new BuildVersion("3.0", 2, 3));

    assertTrue(
        rejection.toString().contains("raise the level to 2 before you upgrade"),
        rejection::toString);
  }

  @Test
  void a_node_with_an_old_build_blocks_raising_the_level_until_it_is_unregistered() {
    startBrokers(NEW, 1, 2);
    startBrokers(OLD, 3);
    controller.reportCrash(3);
    assertThat(controller.errorMessageOf(new RaiseLevel())).contains("node 3 runs Tidemark 1.0");

    controller.now += 10 * SECOND;
    assertEquals(ErrorCode.NONE, controller.errorOf(new ControllerRequest.UnregisterBroker(3)));
    assertEquals(ErrorCode.NONE, controller.errorOf(new RaiseLevel()));
  }

  @Test
  void a_stopping_or_crashed_node_blocks_raising_the_level_because_it_may_be_rolling_back() {
    startBrokers(NEW, 1, 2, 3);
    controller.requestShutdown(3);
    assertThat(controller.errorMessageOf(new RaiseLevel())).contains("node 3 is not in service");

    controller.reportCrash(3);
    assertThat(controller.errorMessageOf(new RaiseLevel())).contains("node 3 is not in service");
  }

  @Test
  void
      a_rolled_back_controller_blocks_raising_the_level_although_all_registrations_show_the_new_build() {
    controller = new ControllerFixture(ControllerSettings.DEFAULT, OLD, 1);
    startBrokers(NEW, 1, 2, 3);

    assertThat(controller.errorMessageOf(new RaiseLevel()))
        .contains("the controller runs Tidemark 1.0");
  }

  @Test
  void the_level_is_raised_automatically_after_the_delay_unless_a_node_rolls_back_or_is_down() {
    ControllerSettings usual = ControllerSettings.DEFAULT;
    controller =
        new ControllerFixture(
            new ControllerSettings(
                usual.sessionTimeout(),
                /* maxPendingReplies= */ 10,
                usual.maxBatchRecords(),
                usual.leaderBalanceInterval(),
                Map.of(),
                usual.healing(),
                Duration.ofSeconds(10)),
            NEW,
            1);
    startBrokers(NEW, 1, 2, 3);
    assertEquals(1, levelAfter(0));
    startBrokers(OLD, 3);
    assertEquals(1, levelAfter(9 * SECOND));
    startBrokers(NEW, 3);
    assertEquals(1, levelAfter(0));
    assertEquals(1, levelAfter(9 * SECOND));
    controller.reportCrash(2);
    assertEquals(1, levelAfter(SECOND));

    startBrokers(NEW, 2);
    assertEquals(2, levelAfter(0));
  }

  @Test
  void a_snapshot_begins_with_the_feature_level_and_keeps_the_build_versions() {
    startBrokers(NEW, 1);
    startBrokers(OLD, 2);
    ByteBuffer snapshot = MetadataSnapshotCodec.encode(controller.image);

    assertEquals(controller.image.features(), MetadataSnapshotCodec.load(snapshot, 9).features());
    assertEquals(
        ByteBuffer.wrap(
            MetadataRecordCodec.encode(new MetadataRecord.FeatureLevelSet(FeatureLevel.of(1)))),
        RecordBatch.at(snapshot, snapshot.position()).records().iterator().next().value());
  }

  @Test
  void reading_metadata_with_an_unsupported_feature_level_fails_and_names_the_required_version() {
    FeatureLevel later = new FeatureLevel(BuildVersion.CURRENT.maxLevel() + 1, "99.0.0");
    ByteBuffer batch =
        MetadataBatchCodec.encodeBatch(List.of(new MetadataRecord.FeatureLevelSet(later)), 0);

    Exception rejection =
        assertThrows(
            UnsupportedFeatureLevelException.class,
            () -> MetadataBatchCodec.applyBatches(MetadataImage.EMPTY, batch, 1));
    assertTrue(rejection.getMessage().contains("Run Tidemark 99.0.0"), rejection::getMessage);
    assertThrows(
        UnsupportedFeatureLevelException.class, () -> MetadataSnapshotCodec.load(batch, 1));
  }
}
