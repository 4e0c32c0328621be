package io.tidemark.internal.broker;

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

  private static final MissingRange RANGE = new MissingRange(5, 9, 3);
  private static final BrokerEffect GO_ON =
      new BrokerEffect.RepairLog(ID, ReplacementBatches.NONE, false);
  private static final ByteBuffer NONE = ByteBuffer.allocate(0);

  private final DamagedLogRepairer repairs = new DamagedLogRepairer(SELF, List.of());
  private final List<BrokerEffect> out = new ArrayList<>();
  private MetadataImage image =
      MetadataImage.EMPTY.apply(0, new TopicCreated("orders", ID.topicId(), Map.of()));

  private void state(int leader, List<Integer> isr, List<Integer> elr, List<Integer> offline) {
    PartitionState state =
        new PartitionState(
            List.of(SELF, OTHER), isr, elr, leader, 1, 1, false, List.of(), List.of(), offline);
    image = image.apply(image.nextOffset(), new PartitionChanged(ID, state));
  }

  @BeforeEach
  void registered() {
    for (int id : List.of(SELF, OTHER)) {
      image =
          image.apply(
              image.nextOffset(),
              BrokerFixtures.registered(
                  id, new UUID(id, 1), new UUID(id, 2), "host:" + id, 0, "", 1 << 20));
    }
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
  }

  /** Starts an attempt, whose first step has this result. */
  private void attempt(long now, RepairProgress progress) {
    out.clear();
    repairs.step(image, now, out);
    assertEquals(List.of(GO_ON), out);
    reportProgress(now, progress);
  }

  private void reportProgress(long now, RepairProgress progress) {
    out.clear();
    repairs.onProgress(new BrokerInput.RepairProgressed(ID, progress), image, now, out);
  }

  private void cannotBeRepaired() {
    repairs.found(ID);
    attempt(0, new RepairProgress.Impossible("its records are unknown"));
    out.clear();
  }

  private void answer(int broker, ByteBuffer batches) {
    out.clear();
    repairs.fetched(
        new BrokerInput.RangeFetched(ID, broker, RANGE.from(), batches, false), image, 0, out);
  }

  private static ByteBuffer batch(long offset, int epoch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.allocate(9), List.of());
    return builder.build(offset, epoch);
  }

  private void assertAsked(int broker) {
    assertEquals(List.of(new BrokerEffect.FetchRange(ID, image.brokers().get(broker), RANGE)), out);
  }

  private void nobodyHasTheRange() {
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    answer(OTHER, NONE);
    answer(SELF, NONE);
    assertEquals(List.of(GO_ON), out);
    reportProgress(0, new RepairProgress.Finished());
  }

  @Test
  void the_only_log_is_replaced_while_it_is_read_from_a_backup() {
    state(PartitionState.NO_LEADER, List.of(), List.of(), List.of(SELF));
    cannotBeRepaired();
    assertEquals(List.of(), repairs.step(image, 0, out));

    image = image.apply(image.nextOffset(), new MetadataRecord.TopicRestored(ID.topicId(), true));

    assertEquals(List.of(ID), repairs.step(image, 0, out));
    assertTrue(out.contains(new BrokerEffect.QuarantineLog(ID)));
  }

  @Test
  void a_late_answer_mends_the_log_after_the_next_broker_was_asked() {
    repairs.found(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    assertAsked(OTHER);
    out.clear();
    repairs.step(image, LogRepairAttempts.ANSWER_NANOS, out);
    assertAsked(SELF);

    answer(OTHER, batch(5, 3));
    assertEquals(
        batch(5, 3), ((BrokerEffect.RepairLog) out.get(0)).supplied().batches().get(0).buffer());
    answer(OTHER, batch(5, 3));
    assertEquals(List.of(), out);

    reportProgress(0, new RepairProgress.Finished());
    assertFalse(repairs.isDamaged(ID));
  }

  @Test
  void a_batch_of_another_epoch_or_offset_or_with_a_wrong_checksum_is_not_taken() {
    ByteBuffer flipped = batch(5, 3);
    flipped.put(flipped.limit() - 3, (byte) 1);
    for (ByteBuffer wrong : List.of(batch(5, 2), batch(6, 3), flipped, ByteBuffer.allocate(7))) {
      repairs.removed(ID, out);
      repairs.found(ID);
      attempt(0, new RepairProgress.NeedsRecords(RANGE));

      answer(OTHER, wrong);

      assertAsked(SELF);
    }
  }

  @Test
  void the_next_broker_is_asked_when_cleaned_batches_do_not_fit_the_log() {
    repairs.found(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    answer(OTHER, batch(5, 3));

    reportProgress(0, new RepairProgress.Rejected());

    assertAsked(SELF);
  }

  @Test
  void a_late_answer_that_does_not_fit_leaves_the_next_broker_its_turn() {
    repairs.found(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    repairs.step(image, LogRepairAttempts.ANSWER_NANOS, out);
    answer(OTHER, batch(5, 3));

    reportProgress(LogRepairAttempts.ANSWER_NANOS, new RepairProgress.Rejected());

    assertAsked(SELF);
  }

  @Test
  void a_replica_stays_stopped_from_the_request_of_its_log_until_the_end_of_the_next_attempt() {
    repairs.found(ID);
    attempt(0, new RepairProgress.NeedsStop());
    assertTrue(repairs.holdsBack(ID));

    out.clear();
    repairs.step(image, LogRepairAttempts.FIRST_PAUSE_NANOS, out);
    assertEquals(List.of(new BrokerEffect.RepairLog(ID, ReplacementBatches.NONE, true)), out);
    assertTrue(repairs.holdsBack(ID));

    reportProgress(
        LogRepairAttempts.FIRST_PAUSE_NANOS, new RepairProgress.Failed("the disk is full"));
    assertFalse(repairs.holdsBack(ID));
  }

  @Test
  void a_working_log_stays_in_service_and_keeps_asking_for_a_record_that_nobody_has() {
    repairs.found(ID);

    nobodyHasTheRange();

    assertTrue(repairs.isDamaged(ID));
    assertFalse(repairs.stepsAside(ID));
    attempt(LogRepairAttempts.FIRST_PAUSE_NANOS, new RepairProgress.NeedsRecords(RANGE));
  }

  /** Returns when the last attempt has ended. The longest pause follows it. */
  private long failOften() {
    image =
        image.apply(
            image.nextOffset(),
            new MetadataRecord.BrokerUnfenced(OTHER, image.brokers().get(OTHER).epoch()));
    state(SELF, List.of(SELF), List.of(), List.of());
    repairs.found(ID);
    long now = 0;
    for (int i = 0; i < 8; i++) {
      now += LogRepairAttempts.LAST_PAUSE_NANOS;
      attempt(now, new RepairProgress.NeedsRecords(RANGE));
      for (int broker : List.of(OTHER, SELF)) {
        repairs.fetched(
            new BrokerInput.RangeFetched(ID, broker, RANGE.from(), NONE, false), image, now, out);
      }
      reportProgress(now, new RepairProgress.Finished());
    }
    out.clear();
    return now;
  }

  @Test
  void a_long_pause_ends_when_another_replica_catches_up() {
    long now = failOften() + LogRepairAttempts.LAST_PAUSE_NANOS / 2;
    repairs.step(image, now, out);
    assertEquals(List.of(), out);

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.step(image, now, out);

    attempt(now + LogRepairAttempts.ANSWER_NANOS, new RepairProgress.NeedsRecords(RANGE));
    assertAsked(OTHER);
  }

  @Test
  void a_long_wait_for_an_answer_ends_when_another_replica_catches_up() {
    long now = failOften() + LogRepairAttempts.LAST_PAUSE_NANOS;
    attempt(now, new RepairProgress.NeedsRecords(RANGE));
    out.clear();

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.step(image, now, out);
    repairs.step(image, now + LogRepairAttempts.ANSWER_NANOS, out);

    assertAsked(SELF);
  }

  @Test
  void a_log_that_cannot_be_recovered_is_replaced_when_its_leader_lacks_the_records() {
    repairs.failed(ID);

    nobodyHasTheRange();

    assertEquals(List.of(ID), repairs.step(image, 0, out));
  }

  @Test
  void a_working_log_is_replaced_when_its_leader_has_compacted_the_lost_batches() {
    repairs.found(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));

    repairs.fetched(
        new BrokerInput.RangeFetched(ID, OTHER, RANGE.from(), NONE, true), image, 0, out);
    answer(SELF, NONE);
    reportProgress(0, new RepairProgress.Finished());

    assertEquals(List.of(ID), repairs.step(image, 0, out));
  }

  @Test
  void a_log_is_not_replaced_because_its_leader_is_silent_or_its_disk_is_full() {
    repairs.failed(ID);
    attempt(0, new RepairProgress.NeedsRecords(RANGE));
    repairs.step(image, LogRepairAttempts.ANSWER_NANOS, out);
    answer(SELF, NONE);
    reportProgress(0, new RepairProgress.Finished());
    attempt(
        LogRepairAttempts.LAST_PAUSE_NANOS, new RepairProgress.Failed("No space left on device"));

    assertFalse(repairs.isReplaceable(ID));
  }

  @Test
  void a_mended_log_that_still_cannot_be_recovered_is_replaced() {
    repairs.failed(ID);
    attempt(0, new RepairProgress.Finished());

    repairs.failed(ID);

    assertEquals(List.of(ID), repairs.step(image, 0, out));
  }

  @Test
  void only_a_replica_of_the_partition_gets_its_records() {
    image =
        image.apply(
            image.nextOffset(),
            BrokerFixtures.registered(9, new UUID(9, 1), new UUID(9, 2), "host:9", 0, "", 1 << 20));

    DamagedLogRepairer.supply(new BrokerInput.RangeRequested(ID, 9, RANGE), image, out);
    assertEquals(List.of(), out);

    DamagedLogRepairer.supply(new BrokerInput.RangeRequested(ID, OTHER, RANGE), image, out);
    assertEquals(1, out.size());
  }

  @Test
  void a_damaged_log_is_kept_while_the_partition_may_still_need_it() {
    cannotBeRepaired();

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.step(image, 0, out);
    state(OTHER, List.of(OTHER), List.of(SELF), List.of(SELF));
    repairs.step(image, 0, out);
    state(PartitionState.NO_LEADER, List.of(), List.of(OTHER), List.of(SELF));
    repairs.step(image, 0, out);
    assertEquals(List.of(), out);

    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.step(image, 0, out);
    assertEquals(List.of(new BrokerEffect.QuarantineLog(ID)), out);
  }

  @Test
  void a_replica_stays_offline_until_its_damaged_log_is_quarantined() {
    cannotBeRepaired();
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));

    assertEquals(List.of(ID), repairs.step(image, 0, out));
    assertTrue(repairs.hasBegun(ID));
    assertEquals(List.of(), repairs.step(image, DamagedLogRepairer.AGAIN_NANOS, out));
    repairs.onQuarantined(ID);

    assertEquals(
        List.of(new BrokerEffect.QuarantineLog(ID), new BrokerEffect.QuarantineLog(ID)), out);
    assertFalse(repairs.hasBegun(ID));
  }

  @Test
  void a_full_disk_deletes_only_those_old_records_that_the_new_log_has() {
    repairs.onQuarantined(ID);

    repairs.makeRoom(0, out);
    repairs.makeRoom(1, out);
    repairs.step(image, 1, out);

    assertEquals(List.of(new BrokerEffect.TrimQuarantined(ID)), out);
  }

  @Test
  void the_old_log_is_deleted_when_the_replica_is_in_sync_again() {
    cannotBeRepaired();
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.step(image, 0, out);
    repairs.onQuarantined(ID);
    out.clear();

    repairs.step(image, 1, out);
    assertEquals(List.of(), out);
    state(OTHER, List.of(OTHER, SELF), List.of(), List.of());
    repairs.step(image, 2, out);
    repairs.step(image, 3, out);

    assertEquals(List.of(new BrokerEffect.DeleteQuarantined(ID)), out);
  }

  @Test
  void an_old_log_is_kept_for_ever_when_its_half_filled_replacement_is_elected() {
    repairs.onQuarantined(ID);
    state(SELF, List.of(SELF), List.of(), List.of());
    repairs.step(image, 0, out);
    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.step(image, 1, out);
    repairs.makeRoom(1, out);

    out.removeIf(BrokerEffect.Report.class::isInstance);
    assertEquals(List.of(new BrokerEffect.KeepQuarantined(ID)), out);
  }

  @Test
  void a_working_follower_stays_in_sync_when_the_writes_need_it() {
    image =
        MetadataImage.EMPTY.apply(
            0, new TopicCreated("orders", ID.topicId(), Map.of("min-insync-replicas", "2")));
    registered();
    image =
        image.apply(
            image.nextOffset(),
            new MetadataRecord.BrokerUnfenced(OTHER, image.brokers().get(OTHER).epoch()));
    long epoch = image.brokers().get(SELF).epoch();
    repairs.found(ID);

    state(OTHER, List.of(SELF, OTHER), List.of(), List.of());
    assertEquals(
        Optional.empty(),
        new LogFailureTracker(SELF)
            .unreported(image, epoch, repairs, new DiskHealthMonitor(SELF, 1)));

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    assertEquals(
        List.of(ID),
        new LogFailureTracker(SELF)
            .unreported(image, epoch, repairs, new DiskHealthMonitor(SELF, 1))
            .orElseThrow()
            .offline());
    attempt(0, new RepairProgress.Failed("No space left on device"));
    assertFalse(repairs.stepsAside(ID));
  }
}
