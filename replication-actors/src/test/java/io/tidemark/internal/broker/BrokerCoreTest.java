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
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replica.model.ReplicaNotice;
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

  private final RegisterBroker registration =
      BrokerFixtures.registration(SELF, new UUID(1, 1), new UUID(2, 2), "host:1");
  private final BrokerCore core =
      new BrokerCore(
          new BrokerCore.Setup(registration, List.of(), List.of(), 1, 5_000, () -> new UUID(5, 5)));
  private final List<BrokerEffect> effects = new ArrayList<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private long now;

  @BeforeEach
  void inService() {
    give(new BrokerInput.ControllerMoved(1, true));
    BrokerEffect.AskController ask = (BrokerEffect.AskController) effects.get(0);
    apply(
        BrokerFixtures.registered(SELF, registration.incarnation(), new UUID(2, 2), "host:1"),
        new MetadataRecord.BrokerUnfenced(SELF, 0),
        new MetadataRecord.TopicCreated("orders", TOPIC, Map.of()),
        led(BAD, 1, List.of()),
        led(GOOD, 1, List.of()));
    give(
        new BrokerInput.ControllerAnswered(
            ask.requestId(), new BrokerRegistered(ErrorCode.NONE, 0)));
    assertEquals(List.of(BAD, GOOD), views());
    give(new ReplicaNotice.ReplicaRecovered(BAD));
    give(new ReplicaNotice.ReplicaRecovered(GOOD));
    confirmViews();
    effects.clear();
  }

  private static MetadataRecord led(PartitionId partition, int epoch, List<Integer> offline) {
    List<Integer> isr = offline.isEmpty() ? List.of(SELF) : List.of();
    List<Integer> elr = offline.isEmpty() ? List.of() : List.of(SELF);
    int leader = offline.isEmpty() ? SELF : PartitionState.NO_LEADER;
    return new MetadataRecord.PartitionChanged(
        partition,
        new PartitionState(
            List.of(SELF), isr, elr, leader, epoch, epoch, false, List.of(), List.of(), offline));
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
    give(new BrokerInput.MetadataChanged(MetadataChange.to(image)));
  }

  private void give(BrokerInput input) {
    effects.addAll(core.on(input, now));
  }

  private void give(ReplicaNotice notice) {
    effects.addAll(core.noticed(notice, now));
  }

  /** Every tick until then. */
  private void passTo(long ms) {
    for (; now < ms * MS; now += BrokerCore.TICK_NANOS) {
      give(new BrokerInput.TimePassed());
    }
  }

  @Test
  void an_idle_broker_ticks_less_often_until_a_disk_operation_is_in_progress() {
    passTo(4_500);
    assertEquals(4 * BrokerCore.TICK_NANOS, core.nanosToTick(now));

    give(diskBusyFor(1));

    assertEquals(BrokerCore.TICK_NANOS, core.nanosToTick(now));
  }

  @Test
  void the_broker_rejects_a_request_above_the_cluster_feature_level_without_forwarding_it() {
    apply(new MetadataRecord.FeatureLevelSet(FeatureLevel.of(1)));

    give(new BrokerInput.Requested(7, ControllerRequest.AlterSettings.pauseMoves(true)));

    assertEquals(List.of(), asked(ControllerRequest.AlterSettings.class));
    assertEquals(
        ErrorCode.UNSUPPORTED_VERSION, ((BrokerEffect.Answer) effects.get(0)).response().error());
  }

  @Test
  void a_failed_log_is_retried_as_soon_as_a_full_disk_has_more_space() {
    give(fullDisk(/* freeBytes= */ 0));
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ -1, "No space left on device", /* damaged= */ false));
    passTo(100);
    assertEquals(List.of(), views());

    give(fullDisk(/* freeBytes= */ 2 << 20));
    give(new BrokerInput.TimePassed());

    assertEquals(List.of(BAD), views());
  }

  @Test
  void
      a_hanging_disk_is_reported_only_at_the_second_check_so_that_a_process_pause_is_not_blamed_on_it() {
    give(diskBusyFor(6_000 * MS));
    assertEquals(
        List.of(), effects.stream().filter(BrokerEffect.Report.class::isInstance).toList());

    give(diskBusyFor(6_050 * MS));

    assertThat(effects.toString())
        .contains("hangs: a write or flush has not completed for 5000 ms");
  }

  @Test
  void slow_writes_are_reported_as_a_slow_disk_only_if_the_disk_check_also_measures_high_latency() {
    give(diskBusyFor(20 * MS));
    give(new ReplicaNotice.DiskIsSlow());
    give(diskBusyFor(150 * MS));
    assertThat(effects.toString()).doesNotContain("is slow");

    give(new ReplicaNotice.DiskIsSlow());
    give(diskBusyFor(0));
    assertThat(effects.toString()).contains("is slow");
  }

  private List<PartitionId> views() {
    return effects.stream()
        .filter(BrokerEffect.TakeView.class::isInstance)
        .map(it -> ((BrokerEffect.TakeView) it).view().partition())
        .sorted(java.util.Comparator.comparingInt(PartitionId::partition))
        .toList();
  }

  private void confirmViews() {
    for (BrokerEffect effect : List.copyOf(effects)) {
      if (effect instanceof BrokerEffect.TakeView take) {
        give(new ReplicaNotice.ViewTaken(take.view().partition(), take.view()));
      }
    }
  }

  private <T extends ControllerRequest> List<T> asked(Class<T> kind) {
    return effects.stream()
        .filter(BrokerEffect.AskController.class::isInstance)
        .map(it -> ((BrokerEffect.AskController) it).request())
        .filter(kind::isInstance)
        .map(kind::cast)
        .toList();
  }

  @Test
  void s38_one_failed_log_is_reported_at_once_and_the_broker_keeps_its_incarnation() {
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ false));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        asked(ReportReplicas.class));
    assertEquals("a bit flipped", core.failureOf(BAD));
    assertNull(core.failureOf(GOOD));
    passTo(3_000);
    assertThat(asked(Heartbeat.class).size()).isGreaterThan(1);
    assertEquals(List.of(), asked(RegisterBroker.class));
  }

  @Test
  void a_leader_whose_log_failed_never_leads_that_epoch_again() {
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "a write failed", /* damaged= */ false));

    passTo(10_000);
    assertEquals(List.of(), views());
    apply(led(BAD, 2, List.of(SELF)));

    assertEquals(List.of(BAD), views());
  }

  @Test
  void a_log_that_never_recovers_is_retried_with_backoff_and_reported_once() {
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ false));
    apply(led(BAD, 2, List.of(SELF)));
    int tries = 0;
    while (now < 600_000 * MS) {
      passTo(now / MS + 50);
      if (!views().isEmpty()) {
        confirmViews();
        effects.removeIf(BrokerEffect.TakeView.class::isInstance);
        tries++;
        give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ -1, "a bit flipped", /* damaged= */ false));
      }
    }

    assertThat(tries).as("tries: " + tries).isGreaterThanOrEqualTo(12).isLessThanOrEqualTo(16);
    assertEquals(1, effects.stream().filter(BrokerEffect.Report.class::isInstance).count());
    assertEquals(1, asked(ReportReplicas.class).size());
  }

  @Test
  void a_replica_reassigned_back_to_the_broker_starts_only_after_its_old_log_is_deleted() {
    PartitionState elsewhere =
        partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));
    give(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));

    apply(led(BAD, 3, List.of()));
    passTo(3_000);
    assertEquals(List.of(), views());
    assertThat(
            effects.stream()
                .filter(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ false)::equals)
                .count())
        .isGreaterThan(1);

    give(new BrokerInput.ReplicaErased(BAD));
    passTo(4_100);
    assertTrue(views().contains(BAD));
  }

  @Test
  void a_removed_replica_keeps_its_files_if_it_has_committed_records_that_the_leader_lacks() {
    PartitionState elsewhere =
        partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));

    give(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ true));
    passTo(3_000);

    assertThat(effects)
        .filteredOn(BrokerEffect.EraseLog.class::isInstance)
        .hasSizeGreaterThan(1)
        .containsOnly(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ true));
  }

  @Test
  void the_damaged_log_of_a_replica_that_was_reassigned_away_is_deleted() {
    PartitionState elsewhere =
        partitionOn(4).leaderEpoch(2).partitionEpoch(2).build();
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ -1, "a bit flipped", /* damaged= */ true));
    apply(new MetadataRecord.PartitionChanged(BAD, elsewhere));
    assertTrue(effects.contains(new BrokerEffect.Remove(BAD)));

    give(new ReplicaNotice.ReplicaRemoved(BAD, /* wasAheadOfLeader= */ false));
    assertTrue(effects.contains(new BrokerEffect.EraseLog(BAD, /* keepsFiles= */ false)));
    give(new BrokerInput.ReplicaErased(BAD));

    assertFalse(core.isDamaged(BAD));
    effects.clear();
    passTo(5_000);

    assertEquals(List.of(), effects.stream().filter(it -> !(isRequest(it))).toList());
  }

  private void cannotBeRepaired() {
    give(new BrokerInput.TimePassed());
    give(
        new BrokerInput.RepairProgressed(
            BAD, new RepairProgress.Impossible("its records are unknown")));
  }

  private static boolean isRequest(BrokerEffect effect) {
    return effect instanceof BrokerEffect.AskController;
  }

  @Test
  void the_only_log_of_a_partition_goes_offline_when_it_is_damaged_during_a_restore() {
    apply(
        new MetadataRecord.TopicRestored(BAD.topicId(), true),
        new MetadataRecord.PartitionChanged(
            BAD,
            partitionOn(SELF).isr(List.of()).leader(PartitionState.NO_LEADER).leaderEpoch(2).partitionEpoch(2).build()));
    effects.clear();

    give(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        asked(ReportReplicas.class));
  }

  @Test
  void repeatedly_detected_damage_is_reported_once_and_the_unrepairable_log_is_quarantined_once() {
    List<Integer> both = List.of(SELF, 4);
    apply(
        BrokerFixtures.registered(/* id= */ 4, new UUID(4, 4), new UUID(4, 5), "host:4"),
        new MetadataRecord.BrokerUnfenced(4, image.nextOffset()),
        new MetadataRecord.PartitionChanged(
            BAD, partitionOn(both).leader(SELF).leaderEpoch(2).partitionEpoch(2).build()));
    effects.clear();

    give(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));
    give(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));

    assertEquals(
        List.of(new ReportReplicas(SELF, 0, List.of(BAD), List.of(), List.of())),
        asked(ReportReplicas.class));
    cannotBeRepaired();
    passTo(1_050);
    assertEquals(
        new ReportReplicas(SELF, 0, List.of(), List.of(BAD), List.of()),
        asked(ReportReplicas.class).get(1));
    apply(
        new MetadataRecord.PartitionChanged(
            BAD,
            partitionOn(both).isr(List.of(4)).leader(4).leaderEpoch(3).partitionEpoch(3).offline(List.of(SELF)).build()));
    cannotBeRepaired();
    give(new BrokerInput.TimePassed());
    give(new ReplicaNotice.DamageFound(BAD, "a bit flipped"));
    give(new BrokerInput.LogQuarantined(BAD));

    List<BrokerEffect> repair =
        effects.stream()
            .filter(it -> !isRequest(it) && !(it instanceof BrokerEffect.TakeView))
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
        partitionOn(both).isr(List.of(4)).leader(4).leaderEpoch(2).partitionEpoch(2).offline(List.of(SELF)).build();
    apply(new MetadataRecord.PartitionChanged(BAD, abandoned));
    MetadataImage older = image;
    apply(led(BAD, 3, List.of()));

    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 3, "a bit flipped", /* damaged= */ true));
    cannotBeRepaired();
    give(new BrokerInput.MetadataChanged(MetadataChange.to(older)));
    passTo(10_000);
    assertTrue(effects.stream().noneMatch(BrokerEffect.QuarantineLog.class::isInstance));

    apply(new MetadataRecord.PartitionChanged(BAD, abandoned));
    passTo(12_000);
    assertTrue(effects.contains(new BrokerEffect.QuarantineLog(BAD)));
  }

  @Test
  void a_recovered_replica_is_reported_repeatedly_until_the_metadata_shows_it_online() {
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));
    apply(led(BAD, 2, List.of(SELF)));
    passTo(1_100);
    give(new ReplicaNotice.ReplicaRecovered(BAD));
    effects.clear();

    passTo(3_500);
    int reports = asked(ReportReplicas.class).size();
    assertEquals(
        new ReportReplicas(SELF, 0, List.of(), List.of(), List.of(BAD)),
        asked(ReportReplicas.class).get(0));
    assertThat(reports).isGreaterThan(1);
    apply(led(BAD, 3, List.of()));
    passTo(9_000);

    assertEquals(reports, asked(ReportReplicas.class).size());
    assertTrue(views().contains(BAD));
  }

  @Test
  void a_late_response_to_a_replica_report_allows_the_next_report_to_be_sent() {
    give(new ReplicaNotice.ReplicaFailed(BAD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));
    long first = ((BrokerEffect.AskController) effects.get(1)).requestId();
    passTo(1_200);
    effects.clear();
    give(new ReplicaNotice.ReplicaFailed(GOOD, /* ledEpoch= */ 1, "disk full", /* damaged= */ false));

    give(new BrokerInput.ControllerAnswered(first, new ControllerResponse.Done(ErrorCode.NONE)));
    passTo(1_400);

    assertEquals(1, asked(ReportReplicas.class).size());
  }

  @Test
  void a_registration_rejected_with_inconsistent_voter_set_is_reported_but_is_not_fatal() {
    BrokerCore joining =
        new BrokerCore(
            new BrokerCore.Setup(
                registration, List.of(), List.of(), 1, 5_000, () -> new UUID(5, 5)));
    var ask =
        (BrokerEffect.AskController)
            joining.on(new BrokerInput.ControllerMoved(1, true), now).get(0);
    var refusal =
        new ControllerResponse.Failed(ErrorCode.INCONSISTENT_VOTER_SET, "it cannot grow yet");

    assertThat(joining.on(new BrokerInput.ControllerAnswered(ask.requestId(), refusal), now))
        .contains(
            BrokerEffect.Report.error( "the controller rejects this broker: it cannot grow yet"))
        .noneMatch(BrokerEffect.RegistrationRejected.class::isInstance);
  }
}
