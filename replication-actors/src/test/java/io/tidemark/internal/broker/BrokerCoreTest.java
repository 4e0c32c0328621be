package io.tidemark.internal.broker;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TwoFeatureLevels;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.version.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 3 leads two partitions alone; the log of one of them fails. */
class BrokerCoreTest {
  private static final int SELF = 3;
  private static final long MS = 1_000_000;
  private static final UUID TOPIC = new UUID(7, 7);
  private static final PartitionId BAD = new PartitionId(TOPIC, 0);
  private static final PartitionId GOOD = new PartitionId(TOPIC, 1);
  private static final MedianTime AGREED =
      new MedianTime(/* earliestMs= */ 0, /* latestMs= */ 0, /* clocks= */ 3);

  private final RegisterBroker registration =
      BrokerFixtures.registration(SELF, new UUID(1, 1), new UUID(2, 2), "host:1");
  private BrokerCore core;
  private final List<BrokerEffect> effects = new ArrayList<>();
  private MetadataImage image;
  private long now;

  @BeforeEach
  void inService() {
    startAndRegister();
    answerHeartbeat(AGREED);
    assertEquals(List.of(BAD, GOOD), views());
    handle(new ReplicaNotice.ReplicaRecovered(BAD));
    handle(new ReplicaNotice.ReplicaRecovered(GOOD));
    confirmViews();
    effects.clear();
  }

  private void startAndRegister() {
    core =
        new BrokerCore(
            new BrokerCore.Setup(
                registration, List.of(), List.of(), 1, 5_000, () -> new UUID(5, 5)),
            TwoFeatureLevels.TABLE);
    image = MetadataImage.EMPTY;
    handle(new BrokerInput.ControllerMoved(1, true));
    BrokerEffect.SendToController sent = (BrokerEffect.SendToController) effects.get(0);
    apply(
        BrokerFixtures.registrationRecord(
            SELF, registration.incarnation(), new UUID(2, 2), "host:1"),
        new MetadataRecord.BrokerUnfenced(SELF, 0),
        new MetadataRecord.TopicCreated("orders", TOPIC, Map.of()),
        led(BAD, 1, List.of()),
        led(GOOD, 1, List.of()));
    handle(
        new BrokerInput.ControllerResponded(
            sent.requestId(), new BrokerRegistered(ErrorCode.NONE, 0)));
  }

  private void answerHeartbeat(MedianTime time) {
    var sent =
        (BrokerEffect.SendToController)
            effects.reversed().stream().filter(BrokerCoreTest::isRequest).findFirst().orElseThrow();
    assertThat(sent.request()).isInstanceOf(Heartbeat.class);
    var response =
        new ControllerResponse.HeartbeatAnswered(
            ErrorCode.NONE, /* fenced= */ false, /* mayShutdown= */ false, time);
    handle(new BrokerInput.ControllerResponded(sent.requestId(), response));
  }

  private static MetadataRecord led(PartitionId partition, int epoch, List<Integer> offline) {
    List<Integer> isr = offline.isEmpty() ? List.of(SELF) : List.of();
    List<Integer> elr = offline.isEmpty() ? List.of() : List.of(SELF);
    int leader = offline.isEmpty() ? SELF : PartitionState.NO_LEADER;
    return new MetadataRecord.PartitionChanged(
        partition,
        new PartitionState(
            List.of(SELF),
            isr,
            elr,
            leader,
            epoch,
            epoch,
            false,
            List.of(),
            List.of(),
            offline,
            /* uncleanEpoch= */ 0,
            /* pinned= */ false,
            /* lastKnownElr= */ List.of(),
            /* provisional= */ false));
  }

  private static BrokerInput diskBusyFor(long nanos) {
    return new BrokerInput.DiskChecked(nanos, /* full= */ false, /* freeBytes= */ 1 << 30);
  }

  private static BrokerInput fullDisk(long freeBytes) {
    return new BrokerInput.DiskChecked(/* busyNanos= */ 0, /* full= */ true, freeBytes);
  }

  private void apply(MetadataRecord... records) {
    for (MetadataRecord record : records) {
      image = image.apply(image.nextOffset(), record);
    }
    handle(new BrokerInput.MetadataChanged(MetadataChange.fromEmpty(image)));
  }

  private void handle(BrokerInput input) {
    effects.addAll(core.on(input, now));
  }

  private void handle(ReplicaNotice notice) {
    effects.addAll(core.handleReplicaNotice(notice, now));
  }

  /** Every tick until then. */
  private void passTo(long ms) {
    for (; now < ms * MS; now += BrokerCore.TICK_NANOS) {
      handle(new BrokerInput.TimePassed());
    }
  }

  @Test
  void replicas_start_only_when_the_broker_knows_the_agreed_time() {
    startAndRegister();
    answerHeartbeat(MedianTime.NONE);
    passTo(150);
    assertEquals(List.of(), views());
    assertThat(sentRequests(Heartbeat.class)).as("the second heartbeat comes early").hasSize(2);

    answerHeartbeat(AGREED);

    assertEquals(List.of(BAD, GOOD), views());
  }

  @Test
  void an_idle_broker_ticks_less_often_until_a_disk_operation_is_in_progress() {
    passTo(4_500);
    assertEquals(4 * BrokerCore.TICK_NANOS, core.nanosUntilNextTick(now));

    handle(diskBusyFor(1));

    assertEquals(BrokerCore.TICK_NANOS, core.nanosUntilNextTick(now));
  }

  @Test
  void an_idle_broker_keeps_its_long_tick_while_it_forwards_the_renewals_of_a_lease() {
    passTo(4_500);

    handle(new BrokerInput.ForwardRequested(7, new ConfirmSession(SELF, new UUID(1, 1))));
    var sent = (BrokerEffect.SendToController) effects.get(effects.size() - 1);
    var confirmed = new ControllerResponse.SessionConfirmed(ErrorCode.NONE, 2_000);
    handle(new BrokerInput.ControllerResponded(sent.requestId(), confirmed));

    assertEquals(new BrokerEffect.Respond(7, confirmed), effects.get(effects.size() - 1));
    assertEquals(4 * BrokerCore.TICK_NANOS, core.nanosUntilNextTick(now));
  }

  @Test
  void the_broker_rejects_a_request_above_the_cluster_feature_level_without_forwarding_it() {
    apply(new MetadataRecord.FeatureLevelSet(FeatureLevel.of(1)));

    handle(new BrokerInput.ForwardRequested(7, ControllerRequest.AlterSettings.pauseMoves(true)));

    assertEquals(List.of(), sentRequests(ControllerRequest.AlterSettings.class));
    assertEquals(
        ErrorCode.UNSUPPORTED_VERSION, ((BrokerEffect.Respond) effects.get(0)).response().error());
  }

  @Test
  void a_failed_log_is_retried_as_soon_as_a_full_disk_has_more_space() {
    handle(fullDisk(/* freeBytes= */ 0));
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ -1, "No space left on device", /* damaged= */ false));
    passTo(100);
    assertEquals(List.of(), views());

    handle(fullDisk(/* freeBytes= */ 2 << 20));
    handle(new BrokerInput.TimePassed());

    assertEquals(List.of(BAD), views());
  }

  @Test
  void
      a_hanging_disk_is_reported_only_at_the_second_check_so_that_a_process_pause_is_not_blamed_on_it() {
    handle(diskBusyFor(6_000 * MS));
    assertEquals(
        List.of(), effects.stream().filter(BrokerEffect.Report.class::isInstance).toList());

    handle(diskBusyFor(6_050 * MS));

    assertThat(effects.toString())
        .contains("hangs: a write or flush has not completed for 5000 ms");
  }

  @Test
  void slow_writes_are_reported_as_a_slow_disk_only_if_the_disk_check_also_measures_high_latency() {
    handle(diskBusyFor(20 * MS));
    handle(new ReplicaNotice.DiskIsSlow());
    handle(diskBusyFor(150 * MS));
    assertThat(effects.toString()).doesNotContain("is slow");

    handle(new ReplicaNotice.DiskIsSlow());
    handle(diskBusyFor(0));
    assertThat(effects.toString()).contains("is slow");
  }

  private List<PartitionId> views() {
    return effects.stream()
        .filter(BrokerEffect.ApplyView.class::isInstance)
        .map(it -> ((BrokerEffect.ApplyView) it).view().partition())
        .sorted(java.util.Comparator.comparingInt(PartitionId::partition))
        .toList();
  }

  private void confirmViews() {
    for (BrokerEffect effect : List.copyOf(effects)) {
      if (effect instanceof BrokerEffect.ApplyView take) {
        handle(new ReplicaNotice.ViewReceived(take.view().partition(), take.view()));
      }
    }
  }

  private <T extends ControllerRequest> List<T> sentRequests(Class<T> kind) {
    return effects.stream()
        .filter(BrokerEffect.SendToController.class::isInstance)
        .map(it -> ((BrokerEffect.SendToController) it).request())
        .filter(kind::isInstance)
        .map(kind::cast)
        .toList();
  }

  /**
   * Scenario s38: a failed append. A failed write stops only the affected replica, which the broker
   * reports to the controller without registering again.
   */
  @Test
  void s38_one_failed_log_is_reported_at_once_and_the_broker_keeps_its_incarnation() {
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ false));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        sentRequests(ReportReplicas.class));
    assertEquals("a bit flipped", core.offlineReasonOf(BAD));
    assertNull(core.offlineReasonOf(GOOD));
    passTo(3_000);
    assertThat(sentRequests(Heartbeat.class).size()).isGreaterThan(1);
    assertEquals(List.of(), sentRequests(RegisterBroker.class));
  }

  @Test
  void a_leader_whose_log_failed_never_leads_that_epoch_again() {
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ 1, "a write failed", /* damaged= */ false));

    passTo(10_000);
    assertEquals(List.of(), views());
    apply(led(BAD, 2, List.of(SELF)));

    assertEquals(List.of(BAD), views());
  }

  @Test
  void a_log_that_never_recovers_is_retried_with_backoff_and_reported_once() {
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ false));
    apply(led(BAD, 2, List.of(SELF)));
    int tries = 0;
    while (now < 600_000 * MS) {
      passTo(now / MS + 50);
      if (!views().isEmpty()) {
        confirmViews();
        effects.removeIf(BrokerEffect.ApplyView.class::isInstance);
        tries++;
        handle(
            new ReplicaNotice.ReplicaFailed(
                BAD, /* ledEpoch= */ -1, "a bit flipped", /* damaged= */ false));
      }
    }

    assertThat(tries).as("tries: " + tries).isGreaterThanOrEqualTo(12).isLessThanOrEqualTo(16);
    assertEquals(1, effects.stream().filter(BrokerEffect.Report.class::isInstance).count());
    assertEquals(1, sentRequests(ReportReplicas.class).size());
  }

  @Test
  void a_replica_reassigned_back_to_the_broker_starts_only_after_its_old_log_is_deleted() {
    PartitionState elsewhere = partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));
    handle(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));

    apply(led(BAD, 3, List.of()));
    passTo(3_000);
    assertEquals(List.of(), views());
    assertThat(
            effects.stream()
                .filter(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ false)::equals)
                .count())
        .isGreaterThan(1);

    handle(new BrokerInput.ReplicaErased(BAD));
    passTo(4_100);
    assertTrue(views().contains(BAD));
  }

  @Test
  void a_removed_replica_keeps_its_files_if_it_has_committed_records_that_the_leader_lacks() {
    PartitionState elsewhere = partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));

    handle(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ true));
    passTo(3_000);

    assertThat(effects)
        .filteredOn(BrokerEffect.EraseLog.class::isInstance)
        .hasSizeGreaterThan(1)
        .containsOnly(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ true));
  }

  @Test
  void a_replica_that_the_metadata_of_a_forced_recovery_does_not_list_keeps_its_files() {
    PartitionState elsewhere =
        partitionOn(4).leaderEpoch(2).partitionEpoch(2).awaitingRecovery().build();
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));

    handle(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));

    assertThat(effects).contains(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ true));
  }

  @Test
  void a_removed_replica_stays_while_its_partition_has_no_leader() {
    apply(new MetadataRecord.PartitionChanged(BAD, ledElsewhere(PartitionState.NO_LEADER, 2, 0)));
    passTo(5_000);
    assertThat(effects).doesNotContain(new BrokerEffect.RemoveReplica(BAD));

    apply(new MetadataRecord.PartitionChanged(BAD, ledElsewhere(4, 3, 0)));
    passTo(10_000);
    assertThat(effects).contains(new BrokerEffect.RemoveReplica(BAD));
    handle(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));

    assertThat(effects).contains(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ false));
  }

  static PartitionState ledElsewhere(int leader, int epoch, int uncleanEpoch) {
    return new PartitionState(
        /* replicas= */ List.of(4),
        /* isr= */ leader == 4 ? List.of(4) : List.of(),
        /* elr= */ List.of(),
        leader,
        epoch,
        epoch,
        /* recovering= */ false,
        /* adding= */ List.of(),
        /* removing= */ List.of(),
        /* offline= */ List.of(),
        uncleanEpoch,
        /* pinned= */ false,
        /* lastKnownElr= */ List.of(),
        /* provisional= */ false);
  }

  @Test
  void the_damaged_log_of_a_replica_that_was_reassigned_away_is_deleted() {
    PartitionState elsewhere = partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ -1, "a bit flipped", /* damaged= */ true));
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));
    assertTrue(effects.contains(new BrokerEffect.RemoveReplica(BAD)));

    handle(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));
    assertTrue(effects.contains(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ false)));
    handle(new BrokerInput.ReplicaErased(BAD));

    assertFalse(core.isDamaged(BAD));
    effects.clear();
    passTo(5_000);

    assertEquals(List.of(), effects.stream().filter(it -> !(isRequest(it))).toList());
  }

  private void cannotBeRepaired() {
    handle(new BrokerInput.TimePassed());
    handle(
        new BrokerInput.RepairProgressed(
            BAD, new RepairProgress.Impossible("its records are unknown")));
  }

  private static boolean isRequest(BrokerEffect effect) {
    return effect instanceof BrokerEffect.SendToController;
  }

  @Test
  void the_only_log_of_a_partition_goes_offline_when_it_is_damaged_during_a_restore() {
    apply(
        new MetadataRecord.TopicRestored(BAD.topicId(), true),
        new MetadataRecord.PartitionChanged(
            BAD,
            partitionOn(SELF)
                .isr(List.of())
                .leader(PartitionState.NO_LEADER)
                .leaderEpoch(2)
                .partitionEpoch(2)
                .build()));
    effects.clear();

    handle(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        sentRequests(ReportReplicas.class));
  }

  @Test
  void repeatedly_detected_damage_is_reported_once_and_the_unrepairable_log_is_quarantined_once() {
    List<Integer> both = List.of(SELF, 4);
    apply(
        BrokerFixtures.registrationRecord(/* id= */ 4, new UUID(4, 4), new UUID(4, 5), "host:4"),
        new MetadataRecord.BrokerUnfenced(4, image.nextOffset()),
        new MetadataRecord.PartitionChanged(
            BAD, partitionOn(both).leader(SELF).leaderEpoch(2).partitionEpoch(2).build()));
    effects.clear();

    handle(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));
    handle(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        sentRequests(ReportReplicas.class));
    cannotBeRepaired();
    passTo(1_050);
    assertEquals(
        new ReportReplicas(SELF, 0, List.of(), List.of(BAD), List.of()),
        sentRequests(ReportReplicas.class).get(1));
    apply(
        new MetadataRecord.PartitionChanged(
            BAD,
            partitionOn(both)
                .isr(List.of(4))
                .leader(4)
                .leaderEpoch(3)
                .partitionEpoch(3)
                .offline(List.of(SELF))
                .build()));
    cannotBeRepaired();
    handle(new BrokerInput.TimePassed());
    handle(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));
    handle(new BrokerInput.LogQuarantined(BAD));

    List<BrokerEffect> repair =
        effects.stream()
            .filter(it -> !isRequest(it) && !(it instanceof BrokerEffect.ApplyView))
            .filter(it -> !(it instanceof BrokerEffect.RepairLog))
            .filter(it -> !it.equals(BrokerEffect.Report.logOnly("2 of 2 nodes are running")))
            .toList();
    assertEquals(4, repair.size(), repair.toString());
    assertThat(((BrokerEffect.Report) repair.get(0)).message())
        .contains("partition 0 of topic 'orders'");
    assertEquals(new BrokerEffect.QuarantineLog(BAD), repair.get(2));
    assertThat(((BrokerEffect.Report) repair.get(3)).message())
        .contains("partition 0 of topic 'orders'");
    assertEquals(BAD, views().get(views().size() - 1));
  }

  @Test
  void stale_metadata_does_not_cause_a_damaged_log_to_be_quarantined() {
    List<Integer> both = List.of(SELF, 4);
    PartitionState abandoned =
        partitionOn(both)
            .isr(List.of(4))
            .leader(4)
            .leaderEpoch(2)
            .partitionEpoch(2)
            .offline(List.of(SELF))
            .build();
    apply(new MetadataRecord.PartitionChanged(BAD, abandoned));
    MetadataImage older = image;
    apply(led(BAD, 3, List.of()));

    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ 3, "a bit flipped", /* damaged= */ true));
    cannotBeRepaired();
    handle(new BrokerInput.MetadataChanged(MetadataChange.fromEmpty(older)));
    passTo(10_000);
    assertTrue(effects.stream().noneMatch(BrokerEffect.QuarantineLog.class::isInstance));

    apply(new MetadataRecord.PartitionChanged(BAD, abandoned));
    passTo(12_000);
    assertTrue(effects.contains(new BrokerEffect.QuarantineLog(BAD)));
  }

  @Test
  void a_recovered_replica_is_reported_repeatedly_until_the_metadata_shows_it_online() {
    handle(
        new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));
    apply(led(BAD, 2, List.of(SELF)));
    passTo(1_100);
    handle(new ReplicaNotice.ReplicaRecovered(BAD));
    effects.clear();

    passTo(3_500);
    int reports = sentRequests(ReportReplicas.class).size();
    assertEquals(
        new ReportReplicas(SELF, 0, List.of(), List.of(), List.of(BAD)),
        sentRequests(ReportReplicas.class).get(0));
    assertThat(reports).isGreaterThan(1);
    apply(led(BAD, 3, List.of()));
    passTo(9_000);

    assertEquals(reports, sentRequests(ReportReplicas.class).size());
    assertTrue(views().contains(BAD));
  }

  @Test
  void a_late_response_to_a_replica_report_allows_the_next_report_to_be_sent() {
    handle(
        new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));
    long first = ((BrokerEffect.SendToController) effects.get(1)).requestId();
    passTo(1_200);
    effects.clear();
    handle(
        new ReplicaNotice.ReplicaFailed(
            GOOD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));

    handle(new BrokerInput.ControllerResponded(first, new ControllerResponse.Done(ErrorCode.NONE)));
    passTo(1_400);

    assertEquals(1, sentRequests(ReportReplicas.class).size());
  }

  @Test
  void a_registration_rejected_with_inconsistent_voter_set_is_reported_but_is_not_fatal() {
    BrokerCore joining =
        new BrokerCore(
            new BrokerCore.Setup(
                registration, List.of(), List.of(), 1, 5_000, () -> new UUID(5, 5)));
    var sent =
        (BrokerEffect.SendToController)
            joining.on(new BrokerInput.ControllerMoved(1, true), now).get(0);
    var rejection =
        new ControllerResponse.Failed(ErrorCode.INCONSISTENT_VOTER_SET, "it cannot grow yet");

    assertThat(joining.on(new BrokerInput.ControllerResponded(sent.requestId(), rejection), now))
        .contains(
            BrokerEffect.Report.error("the controller rejects this broker: it cannot grow yet"))
        .noneMatch(BrokerEffect.RegistrationRejected.class::isInstance);
  }

  @Test
  void a_replica_that_is_never_started_is_reported_as_stalled_but_one_whose_log_failed_is_not() {
    handle(
        new ReplicaNotice.ReplicaFailed(
            BAD, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ false));
    List<String> warnings = new ArrayList<>();

    for (; now <= 30_000 * MS; now += BrokerCore.TICK_NANOS) {
      core.checkForStalledReplicas(new LocalReplicas()::findWaiting, now).ifPresent(warnings::add);
    }

    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("Waiting for the broker to start the replica")
        .endsWith("partition 1 of topic 'orders' (led by broker 3).");
  }
}
