package io.tidemark.internal.broker;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 has a damaged log of a partition that broker 2 has, too. */
class DamagedLogRepairerTest {
  private static final int SELF = 1;
  private static final int OTHER = 2;
  private static final PartitionId ID = new PartitionId(new UUID(7, 7), 0);

  private static final MissingRange RANGE =
      new MissingRange(/* fromOffset= */ 5, /* untilOffset= */ 9, /* epoch= */ 3);
  private static final BrokerEffect CONTINUE_REPAIR =
      new BrokerEffect.RepairLog(ID, ReplacementBatches.NONE, false);
  private static final ByteBuffer NONE = ByteBuffer.allocate(0);

  private final DamagedLogRepairer repairs = new DamagedLogRepairer(SELF, List.of());
  private final List<BrokerEffect> out = new ArrayList<>();
  private MetadataImage image =
      MetadataImage.EMPTY.apply(0, new TopicCreated("orders", ID.topicId(), Map.of()));

  private void state(int leader, List<Integer> isr, List<Integer> elr, List<Integer> offline) {
    PartitionState state =
        partitionOn(SELF, OTHER)
            .isr(isr)
            .elr(elr)
            .leader(leader)
            .leaderEpoch(1)
            .partitionEpoch(1)
            .offline(offline)
            .build();
    image = image.apply(image.nextOffset(), new PartitionChanged(ID, state));
  }

  @BeforeEach
  void registered() {
    for (int id : List.of(SELF, OTHER)) {
      image =
          image.apply(
              image.nextOffset(),
              BrokerFixtures.registrationRecord(
                  id, new UUID(id, 1), new UUID(id, 2), "host:" + id));
    }
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
  }

  /** Starts an attempt, whose first step has this result. */
  private void attempt(long now, RepairProgress progress) {
    out.clear();
    repairs.advance(image, now, out);
    assertEquals(List.of(CONTINUE_REPAIR), out);
    reportProgress(now, progress);
  }

  private void reportProgress(long now, RepairProgress progress) {
    out.clear();
    repairs.handleProgress(new BrokerInput.RepairProgressed(ID, progress), image, now, out);
  }

  private void cannotBeRepaired() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.Impossible("its records are unknown"));
    out.clear();
  }

  private void respond(int broker, ByteBuffer batches) {
    out.clear();
    repairs.handleRangeResponse(
        new BrokerInput.RangeFetched(ID, broker, RANGE.fromOffset(), batches, false),
        image,
        0,
        out);
  }

  private static ByteBuffer batch(long offset, int epoch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.allocate(9), List.of());
    return builder.build(offset, epoch);
  }

  private void assertRangeRequestedFrom(int broker) {
    assertEquals(List.of(new BrokerEffect.FetchRange(ID, image.brokers().get(broker), RANGE)), out);
  }

  private void nobodyHasTheRange() {
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    respond(OTHER, NONE);
    respond(SELF, NONE);
    assertEquals(List.of(CONTINUE_REPAIR), out);
    reportProgress(0, new RepairProgress.Finished());
  }

  @Test
  void an_unrepairable_log_without_a_leader_is_replaced_only_while_its_topic_is_being_restored() {
    state(PartitionState.NO_LEADER, List.of(), List.of(), List.of(SELF));
    cannotBeRepaired();
    assertEquals(List.of(), repairs.advance(image, 0, out));

    image = image.apply(image.nextOffset(), new MetadataRecord.TopicRestored(ID.topicId(), true));

    assertEquals(List.of(ID), repairs.advance(image, 0, out));
    assertTrue(out.contains(new BrokerEffect.QuarantineLog(ID)));
  }

  @Test
  void a_late_response_repairs_the_log_even_after_the_range_was_requested_from_the_next_broker() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    assertRangeRequestedFrom(OTHER);
    out.clear();
    repairs.advance(image, LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, out);
    assertRangeRequestedFrom(SELF);

    respond(OTHER, batch(5, 3));
    assertEquals(
        batch(5, 3), ((BrokerEffect.RepairLog) out.get(0)).supplied().batches().get(0).buffer());
    respond(OTHER, batch(5, 3));
    assertEquals(List.of(), out);

    reportProgress(0, new RepairProgress.Finished());
    assertFalse(repairs.isDamaged(ID));
  }

  @Test
  void a_replacement_batch_with_a_wrong_epoch_offset_or_checksum_is_rejected() {
    ByteBuffer flipped = batch(5, 3);
    flipped.put(flipped.limit() - 3, (byte) 1);
    for (ByteBuffer wrong : List.of(batch(5, 2), batch(6, 3), flipped, ByteBuffer.allocate(7))) {
      repairs.handleReplicaRemoved(ID, out);
      repairs.recordDamage(ID);
      attempt(0, new RepairProgress.NeedsRecords(RANGE));

      respond(OTHER, wrong);

      assertRangeRequestedFrom(SELF);
    }
  }

  @Test
  void the_range_is_requested_from_the_next_broker_if_the_log_rejects_the_supplied_batches() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    respond(OTHER, batch(5, 3));

    reportProgress(0, new RepairProgress.Rejected());

    assertRangeRequestedFrom(SELF);
  }

  @Test
  void a_late_response_that_the_log_rejects_does_not_skip_the_next_broker() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    repairs.advance(image, LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, out);
    respond(OTHER, batch(5, 3));

    reportProgress(LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, new RepairProgress.Rejected());

    assertRangeRequestedFrom(SELF);
  }

  @Test
  void a_replica_that_must_stop_for_a_repair_stays_stopped_until_the_next_attempt_ends() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.NeedsStop());
    assertTrue(repairs.blocksReplicaStart(ID));

    out.clear();
    repairs.advance(image, LogRepairAttempts.MIN_BACKOFF_NANOS, out);
    assertEquals(List.of(new BrokerEffect.RepairLog(ID, ReplacementBatches.NONE, true)), out);
    assertTrue(repairs.blocksReplicaStart(ID));

    reportProgress(
        LogRepairAttempts.MIN_BACKOFF_NANOS, new RepairProgress.Failed("the disk is full"));
    assertFalse(repairs.blocksReplicaStart(ID));
  }

  @Test
  void
      a_usable_log_stays_in_service_and_retries_the_repair_if_no_replica_has_the_missing_records() {
    repairs.recordDamage(ID);

    nobodyHasTheRange();

    assertTrue(repairs.isDamaged(ID));
    assertFalse(repairs.shouldGoOffline(ID));
    attempt(LogRepairAttempts.MIN_BACKOFF_NANOS, new RepairProgress.NeedsRecords(RANGE));
  }

  /** Returns when the last attempt has ended. The longest pause follows it. */
  private long failOften() {
    image =
        image.apply(
            image.nextOffset(),
            new MetadataRecord.BrokerUnfenced(OTHER, image.brokers().get(OTHER).epoch()));
    state(SELF, List.of(SELF), List.of(), List.of());
    repairs.recordDamage(ID);
    long now = 0;
    for (int i = 0; i < 8; i++) {
      now += LogRepairAttempts.MAX_BACKOFF_NANOS;
      attempt(now, new RepairProgress.NeedsRecords(RANGE));
      for (int broker : List.of(OTHER, SELF)) {
        repairs.handleRangeResponse(
            new BrokerInput.RangeFetched(ID, broker, RANGE.fromOffset(), NONE, false),
            image,
            now,
            out);
      }
      reportProgress(now, new RepairProgress.Finished());
    }
    out.clear();
    return now;
  }

  @Test
  void a_long_repair_backoff_is_shortened_when_another_replica_joins_the_isr() {
    long now = failOften() + LogRepairAttempts.MAX_BACKOFF_NANOS / 2;
    repairs.advance(image, now, out);
    assertEquals(List.of(), out);

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.advance(image, now, out);

    attempt(now + LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, new RepairProgress.NeedsRecords(RANGE));
    assertRangeRequestedFrom(OTHER);
  }

  @Test
  void a_long_response_timeout_is_shortened_when_another_replica_joins_the_isr() {
    long now = failOften() + LogRepairAttempts.MAX_BACKOFF_NANOS;
    attempt(now, new RepairProgress.NeedsRecords(RANGE));
    out.clear();

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.advance(image, now, out);
    repairs.advance(image, now + LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, out);

    assertRangeRequestedFrom(SELF);
  }

  @Test
  void a_log_that_cannot_be_recovered_is_replaced_when_its_leader_lacks_the_records() {
    repairs.recordStoppedByDamage(ID);

    nobodyHasTheRange();

    assertEquals(List.of(ID), repairs.advance(image, 0, out));
  }

  @Test
  void a_usable_log_is_replaced_when_the_leader_has_compacted_the_lost_batches() {
    repairs.recordDamage(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));

    repairs.handleRangeResponse(
        new BrokerInput.RangeFetched(ID, OTHER, RANGE.fromOffset(), NONE, true), image, 0, out);
    respond(SELF, NONE);
    reportProgress(0, new RepairProgress.Finished());

    assertEquals(List.of(ID), repairs.advance(image, 0, out));
  }

  @Test
  void a_log_is_not_replaced_merely_because_the_leader_does_not_respond_or_the_disk_is_full() {
    repairs.recordStoppedByDamage(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    repairs.advance(image, LogRepairAttempts.RESPONSE_TIMEOUT_NANOS, out);
    respond(SELF, NONE);
    reportProgress(0, new RepairProgress.Finished());
    attempt(
        LogRepairAttempts.MAX_BACKOFF_NANOS, new RepairProgress.Failed("No space left on device"));

    assertFalse(repairs.needsReplacement(ID));
  }

  @Test
  void a_repaired_log_that_still_fails_recovery_is_replaced() {
    repairs.recordStoppedByDamage(ID);
    attempt(0, new RepairProgress.Finished());

    repairs.recordStoppedByDamage(ID);

    assertEquals(List.of(ID), repairs.advance(image, 0, out));
  }

  @Test
  void records_for_a_repair_are_supplied_only_to_replicas_of_the_partition() {
    image =
        image.apply(
            image.nextOffset(),
            BrokerFixtures.registrationRecord(
                /* id= */ 9, new UUID(9, 1), new UUID(9, 2), "host:9"));

    DamagedLogRepairer.handleRangeRequest(new BrokerInput.RangeRequested(ID, 9, RANGE), image, out);
    assertEquals(List.of(), out);

    DamagedLogRepairer.handleRangeRequest(
        new BrokerInput.RangeRequested(ID, OTHER, RANGE), image, out);
    assertEquals(1, out.size());
  }

  @Test
  void
      a_damaged_log_is_quarantined_only_when_another_replica_leads_and_it_is_outside_the_isr_and_elr() {
    cannotBeRepaired();

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.advance(image, 0, out);
    state(OTHER, List.of(OTHER), List.of(SELF), List.of(SELF));
    repairs.advance(image, 0, out);
    state(PartitionState.NO_LEADER, List.of(), List.of(OTHER), List.of(SELF));
    repairs.advance(image, 0, out);
    assertEquals(List.of(), out);

    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.advance(image, 0, out);
    assertEquals(List.of(new BrokerEffect.QuarantineLog(ID)), out);
  }

  @Test
  void quarantining_a_damaged_log_is_retried_until_it_is_confirmed() {
    cannotBeRepaired();
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));

    assertEquals(List.of(ID), repairs.advance(image, 0, out));
    assertTrue(repairs.isBeingQuarantined(ID));
    assertEquals(List.of(), repairs.advance(image, DamagedLogRepairer.RETRY_INTERVAL_NANOS, out));
    repairs.recordQuarantined(ID);

    assertEquals(
        List.of(new BrokerEffect.QuarantineLog(ID), new BrokerEffect.QuarantineLog(ID)), out);
    assertFalse(repairs.isBeingQuarantined(ID));
  }

  @Test
  void on_a_full_disk_a_quarantined_log_is_trimmed_once_instead_of_deleted() {
    repairs.recordQuarantined(ID);

    repairs.trimQuarantinedLogs(0, out);
    repairs.trimQuarantinedLogs(1, out);
    repairs.advance(image, 1, out);

    assertEquals(List.of(new BrokerEffect.TrimQuarantined(ID)), out);
  }

  @Test
  void the_quarantined_log_is_deleted_when_the_replica_rejoins_the_isr() {
    cannotBeRepaired();
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.advance(image, 0, out);
    repairs.recordQuarantined(ID);
    out.clear();

    repairs.advance(image, 1, out);
    assertEquals(List.of(), out);
    state(OTHER, List.of(OTHER, SELF), List.of(), List.of());
    repairs.advance(image, 2, out);
    repairs.advance(image, 3, out);

    assertEquals(List.of(new BrokerEffect.DeleteQuarantined(ID)), out);
  }

  @Test
  void a_quarantined_log_is_kept_permanently_if_its_incomplete_replacement_becomes_the_leader() {
    repairs.recordQuarantined(ID);
    state(SELF, List.of(SELF), List.of(), List.of());
    repairs.advance(image, 0, out);
    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.advance(image, 1, out);
    repairs.trimQuarantinedLogs(1, out);

    out.removeIf(BrokerEffect.Report.class::isInstance);
    assertEquals(List.of(new BrokerEffect.KeepQuarantined(ID)), out);
  }

  @Test
  void a_damaged_but_usable_replica_at_min_isr_goes_offline_as_leader_but_not_as_follower() {
    image =
        MetadataImage.EMPTY.apply(
            0, new TopicCreated("orders", ID.topicId(), Map.of("min-insync-replicas", "2")));
    registered();
    image =
        image.apply(
            image.nextOffset(),
            new MetadataRecord.BrokerUnfenced(OTHER, image.brokers().get(OTHER).epoch()));
    long epoch = image.brokers().get(SELF).epoch();
    repairs.recordDamage(ID);

    state(OTHER, List.of(SELF, OTHER), List.of(), List.of());
    assertEquals(
        Optional.empty(),
        new LogFailureTracker(SELF)
            .nextReport(image, epoch, repairs, new DiskHealthMonitor(SELF, 1)));

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    assertEquals(
        List.of(ID),
        new LogFailureTracker(SELF)
            .nextReport(image, epoch, repairs, new DiskHealthMonitor(SELF, 1))
            .orElseThrow()
            .offline());
    attempt(0, new RepairProgress.Failed("No space left on device"));
    assertFalse(repairs.shouldGoOffline(ID));
  }
}
