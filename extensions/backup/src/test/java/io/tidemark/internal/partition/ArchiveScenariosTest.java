package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ArchivedPartition.INTERVAL_MS;
import static io.tidemark.internal.partition.ArchivedPartition.baseObjectBetween;
import static io.tidemark.internal.partition.ArchivedPartition.compacted;
import static io.tidemark.internal.partition.ArchivedPartition.keepingAll;
import static io.tidemark.internal.partition.ArchivedPartition.objectBetween;
import static io.tidemark.internal.partition.ArchivedPartition.recordsOf;
import static io.tidemark.internal.partition.ArchivedPartition.topicConfig;
import static io.tidemark.internal.partition.CompactedPartition.builder;
import static io.tidemark.internal.partition.CompactedPartition.commitMarker;
import static io.tidemark.internal.partition.CompactedPartition.inTransaction;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The scenarios of docs/internals/modules.md. */
class ArchiveScenariosTest {
  private static final CompactionSettings EAGER =
      new CompactionSettings(
          /* deleteRetentionMs= */ 0,
          /* minCleanableDirtyRatio= */ 0,
          /* minLagMs= */ 0,
          /* maxLagMs= */ 2_000);

  private ArchivedPartition partition;
  private ReplicaScenario scenario;

  private void given(ReplicaTopicConfig rules, int... ids) {
    partition = new ArchivedPartition(rules, ids);
    scenario = partition.scenario;
  }

  private void leadAlone(int leader, int epoch) {
    scenario.electAlone(leader, epoch);
    partition.runUntilIdle();
  }

  private void leadWithBothInSync(int leader, int epoch) {
    scenario.elect(leader, epoch, /* isr...= */ 1, 2);
    partition.runUntilIdle();
  }

  private void writeAndUpload(String... values) {
    partition.write(values);
    partition.advanceMs(2 * INTERVAL_MS);
  }

  private void store(int id, ByteBuffer... batches) {
    ScenarioReplica replica = scenario.replica(id);
    for (ByteBuffer batch : batches) {
      replica.with(
          new LogEvent.BatchesAppended(
              ParsedBatches.parseAndAssignOffsets(
                  batch, replica.endOffset(), Math.max(0, partition.log(id).lastEpoch())),
              Long.MAX_VALUE));
    }
  }

  @Test
  void a_leader_uploads_after_the_interval_or_when_an_object_is_full() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);

    partition.write("a", "b");
    partition.advanceMs(INTERVAL_MS - 100);
    assertEquals(List.of(), partition.objects());
    partition.advanceMs(100);
    assertEquals(List.of(objectBetween(0, 2, /* epoch= */ 1)), partition.objects());
    partition.write("x".repeat(1 << 10));
    partition.runUntilIdle();

    assertEquals(
        List.of(objectBetween(0, 2, /* epoch= */ 1), objectBetween(2, 3, /* epoch= */ 1)),
        partition.objects());
  }

  @Test
  void an_open_transaction_holds_back_the_upload() {
    given(keepingAll(), 1);
    store(1, builder("a").build(0, -1), inTransaction(/* producerId= */ 7, /* sequence= */ 0, "b"));

    leadAlone(1, /* epoch= */ 1);
    partition.advanceMs(3 * INTERVAL_MS);

    assertEquals(List.of(objectBetween(0, 1, /* epoch= */ 0)), partition.objects());
  }

  /** Checks scenario a04 of docs/internals/modules.md. */
  @Test
  void a_late_upload_by_a_deposed_leader_does_not_change_the_restored_records() {
    given(keepingAll(), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    partition.write("a", "b");
    scenario.advanceMs(INTERVAL_MS);
    ArchivedPartition.Task late = partition.tasks.poll();
    partition.write("c");

    leadWithBothInSync(2, /* epoch= */ 2);
    writeAndUpload("d");
    scenario.input(1, partition.run(late));
    writeAndUpload("e");

    assertEquals(
        List.of(
            objectBetween(0, 2, /* epoch= */ 1),
            objectBetween(0, 3, /* epoch= */ 1),
            objectBetween(3, 4, /* epoch= */ 2),
            objectBetween(4, 5, /* epoch= */ 2)),
        partition.objects());
    assertEquals(3, partition.coveringObjectsOf(2).objects().size());
    assertEquals(
        List.of("0@1 a", "1@1 b", "2@1 c", "3@2 d", "4@2 e"), partition.restoredRecordsOf(1));
  }

  /** Checks scenario a05 of docs/internals/modules.md. */
  @Test
  void after_an_unclean_election_no_restore_gets_the_lost_records_from_the_store() {
    given(keepingAll(), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    partition.write("a");
    scenario.crash(2);
    leadAlone(1, /* epoch= */ 2);
    writeAndUpload("lost", "lost");
    assertEquals(List.of("0@1 a", "1@2 lost", "2@2 lost"), partition.restoredRecordsOf(1));
    scenario.crash(1);

    scenario.electUncleanly(2, /* leaderEpoch= */ 3);
    scenario.restart(2);
    partition.runUntilIdle();
    writeAndUpload("b", "c", "d");
    scenario.restart(1);
    partition.advanceMs(2 * INTERVAL_MS);

    List<String> kept = List.of("0@1 a", "1@3 b", "2@3 c", "3@3 d");
    assertEquals(
        List.of(
            objectBetween(0, 1, /* epoch= */ 1),
            objectBetween(1, 3, /* epoch= */ 2),
            objectBetween(1, 4, /* epoch= */ 3)),
        partition.objects());
    assertEquals(kept, partition.restoredRecordsOf(2));
    assertEquals(kept, partition.restoredRecordsOf(1));
  }

  /** Checks scenario a06 of docs/internals/modules.md. */
  @Test
  void while_the_object_store_is_unreachable_producers_continue_and_nothing_is_deleted() {
    given(topicConfig(/* retentionMs= */ 1, /* compaction= */ null), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    partition.storeIsUnreachable = true;

    for (int minutes = 0; minutes < 60; minutes++) {
      partition.write("a");
      scenario.advanceMs(60_000);
      partition.checkRetention(1);
      partition.runUntilIdle();
    }

    assertEquals(0, partition.log(1).startOffset());
    assertEquals("the store is away", scenario.replica(1).core.archiveFailure());
    assertEquals(
        1, scenario.replica(1).warnings.stream().filter(it -> it.contains("upload")).count());
    partition.storeIsUnreachable = false;
    partition.advanceMs(2 * INTERVAL_MS);
    assertEquals(60, partition.log(1).startOffset());
    assertNull(scenario.replica(1).core.archiveFailure());
  }

  /** Checks scenario a06 of docs/internals/modules.md. */
  @Test
  void a_hanging_object_store_gets_only_one_task_at_a_time_and_blocks_no_commit() {
    given(keepingAll(), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);

    for (int i = 0; i < 10; i++) {
      partition.write("x".repeat(1 << 10));
      scenario.advanceMs(INTERVAL_MS);
    }

    assertEquals(1, partition.tasks.size());
    assertEquals(10, scenario.replica(1).core.highWatermark());
  }

  /** Checks scenario a06 of docs/internals/modules.md. */
  @Test
  void an_upload_whose_response_is_lost_creates_no_second_object() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    partition.write("a");
    scenario.advanceMs(INTERVAL_MS);
    ArchivedPartition.Task upload = partition.tasks.poll();

    partition.run(upload);
    scenario.input(1, new ArchiveTaskCompleted(upload.task(), null, "no answer"));
    partition.advanceMs(2 * INTERVAL_MS);

    assertEquals(List.of(objectBetween(0, 1, /* epoch= */ 1)), partition.objects());
    assertNull(scenario.replica(1).core.archiveFailure());
  }

  /** Checks scenario a06 of docs/internals/modules.md. */
  @Test
  void on_a_nearly_full_disk_a_requested_deletion_proceeds_without_waiting_for_the_upload() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    partition.storeIsUnreachable = true;
    partition.write("a", "b", "c");
    long deletion = scenario.deleteBefore(1, 1);
    partition.advanceMs(INTERVAL_MS);
    assertNull(scenario.deleteRecordsResponse(deletion));

    scenario.replica(1).diskSpace = new ReplicaInput.DiskSpace(0, "full");
    partition.checkRetention(1);
    partition.runUntilIdle();

    assertEquals(ErrorCode.NONE, scenario.deleteRecordsResponse(deletion).error());
    assertEquals(1, partition.log(1).startOffset());
    assertThat(scenario.replica(1).warnings.toString()).contains("deleted before their upload");
  }

  @Test
  void deleting_records_that_are_not_uploaded_yet_triggers_their_upload() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    partition.write("a", "b");

    long deletion = scenario.deleteBefore(1, 1);
    partition.runUntilIdle();

    assertEquals(List.of(objectBetween(0, 2, /* epoch= */ 1)), partition.objects());
    assertEquals(ErrorCode.NONE, scenario.deleteRecordsResponse(deletion).error());
  }

  /** Checks scenario a10 of docs/internals/modules.md. */
  @Test
  void restoring_an_object_with_any_corrupted_byte_fails_with_an_error_that_names_the_object() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a", "b");
    ObjectName name = partition.coveringObjectsOf(1).objects().get(0);
    byte[] bytes = partition.store.bytesOf(partition.folder.path() + name);

    for (int i = 0; i < bytes.length; i++) {
      bytes[i] ^= 1;
      assertRestoreFails(
          LogRange.of(partition.log(1), 2),
          "the object memory:" + partition.folder.path() + name + " is damaged");
      assertThrows(
          ObjectStoreException.class, () -> ArchivedObject.open(partition.folder, name).verify());
      bytes[i] ^= 1;
    }
  }

  /** Checks scenario a10 of docs/internals/modules.md. */
  @Test
  void restoring_a_missing_object_fails_with_its_offset_in_the_error_and_uploads_continue() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a");
    LogRange backup = LogRange.of(partition.log(1), 1);
    ObjectName lost = partition.coveringObjectsOf(1).objects().get(0);
    scenario.deleteBefore(1, 1);
    partition.runUntilIdle();
    partition.store.delete(partition.folder.path() + lost);

    leadAlone(1, /* epoch= */ 2);
    writeAndUpload("b");

    assertRestoreFails(
        backup, "the object with offset 0 in memory:" + partition.folder.path() + " is missing");
    assertEquals(List.of(objectBetween(1, 2, /* epoch= */ 2)), partition.objects());
  }

  @Test
  void a_deletion_marker_in_the_store_deletes_no_local_records_and_they_are_uploaded_again() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a", "b");
    LogRange cleared = new LogRange(2, 2, partition.log(1).epochs());
    ArchiveListing.list(partition.folder).deleteUnneeded(partition.folder, cleared, cleared);

    partition.advanceMs(15 * ArchivedPartition.INTERVAL_MS);

    assertEquals(2, partition.readAll(1).size());
    assertEquals(0, partition.coveringObjectsOf(1).startOffset());
  }

  private void assertRestoreFails(LogRange backup, String message) {
    ObjectStoreException failure =
        assertThrows(ObjectStoreException.class, () -> recordsOf(partition.restored(backup)));
    assertTrue(failure.isMissingOrDamaged());
    assertThat(failure.getMessage()).startsWith(message);
  }

  @Test
  void a_lost_object_is_uploaded_again_while_its_records_are_on_the_disk() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a");
    writeAndUpload("b");
    partition.store.delete(
        partition.folder.path() + partition.coveringObjectsOf(1).objects().get(0));
    assertFalse(partition.coveringObjectsOf(1).isComplete());

    partition.advanceMs(13 * INTERVAL_MS);

    assertTrue(partition.coveringObjectsOf(1).isComplete());
  }

  private void writeKeys(String... records) {
    for (String record : records) {
      scenario.produce(1, Acks.ALL, builder(record).build(0, -1));
      scenario.runUntilIdle();
    }
  }

  @Test
  void no_replica_compacts_records_before_they_are_uploaded() {
    given(compacted(EAGER), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    partition.storeIsUnreachable = true;
    writeKeys("k=1", "k=2");

    partition.advanceMs(5 * INTERVAL_MS);
    assertEquals(
        0,
        partition.log(1).compaction().highWatermark()
            + partition.log(2).compaction().highWatermark());
    assertEquals(
        "the record at offset 0 is not uploaded",
        scenario.replica(1).core.compactionStatus().overdueReason());
    partition.storeIsUnreachable = false;
    partition.advanceMs(5 * INTERVAL_MS);

    assertEquals(List.of(objectBetween(0, 2, /* epoch= */ 1)), partition.objects());
    assertEquals(List.of("1@1 2"), scenario.replica(2).log());
  }

  @Test
  void an_idle_follower_compacts_even_if_the_notification_of_the_upload_is_lost() {
    given(compacted(EAGER), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    writeKeys("k=1", "k=2");
    for (int i = 0; i < 50; i++) {
      scenario.advanceMs(100);
      scenario.runUntilIdle();
    }

    scenario.isolate(2);
    partition.runUntilIdle();
    scenario.heal(2);
    partition.advanceMs(25 * INTERVAL_MS);

    assertEquals(List.of("1@1 2"), scenario.replica(2).log());
  }

  @Test
  void a_compaction_limited_by_pending_uploads_keeps_the_producer_state_as_of_its_end_offset() {
    given(compacted(EAGER), 1);
    store(
        1,
        inTransaction(/* producerId= */ 7, /* sequence= */ 0, "k=1"),
        commitMarker(/* producerId= */ 7),
        builder("k=2").build(0, -1));

    leadAlone(1, /* epoch= */ 1);
    scenario.crash(1);
    for (int i = 1; i < 10; i++) {
      store(1, inTransaction(/* producerId= */ 7, i, "k=3"), commitMarker(/* producerId= */ 7));
    }

    scenario.decide(/* leader= */ 1, /* leaderEpoch= */ 2, /* isr...= */ 1);
    scenario.restart(1);
    scenario.runUntilIdle();
    scenario.input(1, partition.run(partition.tasks.poll()));
    partition.storeIsUnreachable = true;

    partition.advanceMs(5 * INTERVAL_MS);

    assertEquals(3, partition.log(1).compaction().highWatermark());
    List<RecordBatch> compacted =
        RecordBatches.parse(
            scenario
                .replica(1)
                .disk
                .read(partition.log(1), /* from= */ 0, /* limit= */ 3, /* maxBytes= */ 1 << 20));
    assertEquals(List.of(7L, 7L, -1L), compacted.stream().map(RecordBatch::producerId).toList());
  }

  @Test
  void a_requested_compaction_runs_during_a_store_outage_and_a_base_object_later_closes_the_gap() {
    given(compacted(CompactionSettings.DEFAULT), 1);
    leadAlone(1, /* epoch= */ 1);
    writeKeys("k=1");
    partition.advanceMs(2 * INTERVAL_MS);
    LogRange earlier = LogRange.of(partition.log(1), 1);
    partition.storeIsUnreachable = true;
    writeKeys("k=2", "k=3");

    long request = scenario.compact(1);
    partition.advanceMs(5 * INTERVAL_MS);
    assertNotNull(scenario.compactResponse(request));
    partition.storeIsUnreachable = false;
    writeKeys("k=4");
    partition.advanceMs(3 * INTERVAL_MS);

    assertEquals(
        List.of(
            objectBetween(0, 1, /* epoch= */ 1),
            baseObjectBetween(0, 3, /* epoch= */ 1),
            objectBetween(3, 4, /* epoch= */ 1)),
        partition.objects());
    assertEquals(3, partition.coveringObjectsOf(1).compactedHighWatermark());
    assertTrue(ArchiveListing.list(partition.folder).selectCovering(earlier).isComplete());
    assertFalse(
        ArchiveListing.list(partition.folder)
            .selectCovering(LogRange.of(partition.log(1), 2))
            .isComplete());
  }

  @Test
  void a_compacted_value_is_deleted_from_the_store_after_the_next_daily_base_object() {
    given(compacted(EAGER), 1);
    leadAlone(1, /* epoch= */ 1);
    writeKeys("k=1", "k=2");
    partition.advanceMs(5 * INTERVAL_MS);
    assertEquals(List.of(objectBetween(0, 2, /* epoch= */ 1)), partition.objects());

    scenario.advanceMs(CompactedPartition.DAY);
    partition.runUntilIdle();
    LogRange backup = LogRange.of(partition.log(1), 2);
    ArchiveListing.list(partition.folder).deleteUnneeded(partition.folder, backup, backup);

    assertEquals(List.of(baseObjectBetween(0, 2, /* epoch= */ 1)), partition.objects());
  }

  @Test
  void a_restored_log_ignores_a_record_deletion_made_after_the_backup() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a", "b");
    partition.write("c");
    LogRange backup = LogRange.of(partition.log(1), 3);
    scenario.deleteBefore(1, 1);
    partition.advanceMs(2 * INTERVAL_MS);
    assertEquals(
        List.of(objectBetween(0, 2, /* epoch= */ 1), objectBetween(2, 3, /* epoch= */ 1)),
        partition.objects());

    assertEquals(List.of("0@1 a", "1@1 b", "2@1 c"), recordsOf(partition.restored(backup)));
  }

  @Test
  void record_deletions_that_arrive_faster_than_the_disk_writes_are_coalesced() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    writeAndUpload("a", "b", "c", "d", "e");
    long writesBefore = partition.log(1).sequenceNr();

    for (int offset = 1; offset <= 5; offset++) {
      scenario.deleteBefore(1, offset);
    }
    scenario.produce(1, Acks.ALL, "f");
    scenario.completeWrite(1);
    scenario.completeWrite(1);
    assertEquals(6, partition.log(1).endOffset(), "the append has waited for a second deletion");
    scenario.runUntilIdle();

    assertEquals(5, partition.log(1).startOffset());
    assertEquals(3, partition.log(1).sequenceNr() - writesBefore);
  }

  /** Gives the replica two records, which it has rewritten up to an offset on the given day. */
  private void storeRewritten(int id, long end, long day) {
    store(id, builder("a=1").build(0, -1), builder("b=1").build(0, -1));
    ScenarioReplica replica = scenario.replica(id);
    var survivors =
        new ParsedBatches(
            replica.disk.read(partition.log(id), /* from= */ 0, end, /* maxBytes= */ 1 << 10));
    replica.with(new LogEvent.CompactionStarted(false));
    replica.with(
        new LogEvent.BatchesCompacted(
            survivors,
            scenario.wallClockMs() + day * CompactedPartition.DAY,
            new CompactedRange(
                /* startOffset= */ 0,
                end,
                end,
                end,
                /* tombstonesRemovedBelow= */ 0,
                CompactedRange.Tombstones.NONE)));
  }

  private boolean secondLeaderUploadsBase(long firstLeadersDay, Runnable storeSecondLog) {
    given(keepingAll(), 1, 2);
    storeRewritten(1, /* end= */ 1, firstLeadersDay);
    storeSecondLog.run();
    leadAlone(1, /* epoch= */ 1);
    partition.advanceMs(3 * INTERVAL_MS);

    leadAlone(2, /* epoch= */ 2);
    scenario.advanceMs(2 * CompactedPartition.DAY);
    partition.runUntilIdle();
    return partition.coveringObjectsOf(2).base().leaderEpoch() == 2;
  }

  @Test
  void a_new_leader_uploads_a_base_object_if_its_log_may_be_compacted_further() {
    assertFalse(
        secondLeaderUploadsBase(-2, () -> storeRewritten(2, /* end= */ 1, /* day= */ -3)),
        "an earlier rewrite");
    assertTrue(
        secondLeaderUploadsBase(-2, () -> storeRewritten(2, /* end= */ 1, /* day= */ -1)),
        "a later rewrite");
    assertTrue(
        secondLeaderUploadsBase(-2, () -> storeRewritten(2, /* end= */ 2, /* day= */ -3)),
        "a longer rewrite");
    assertTrue(
        secondLeaderUploadsBase(9, () -> storeRewritten(2, /* end= */ 1, /* day= */ -1)),
        "a clock was ahead");
    assertTrue(secondLeaderUploadsBase(-2, () -> {}), "a copied log");
  }

  @Test
  void a_reelected_leader_uploads_a_base_object_only_after_another_compaction() {
    given(compacted(EAGER), 1);
    leadAlone(1, /* epoch= */ 1);
    writeKeys("k=1", "k=2");
    partition.advanceMs(5 * INTERVAL_MS);
    scenario.advanceMs(CompactedPartition.DAY);
    partition.runUntilIdle();
    assertEquals(1, partition.coveringObjectsOf(1).base().leaderEpoch());

    leadAlone(1, /* epoch= */ 2);
    scenario.advanceMs(2 * CompactedPartition.DAY);
    partition.runUntilIdle();
    assertEquals(1, partition.coveringObjectsOf(1).base().leaderEpoch());

    writeKeys("k=3");
    partition.advanceMs(5 * INTERVAL_MS);
    assertEquals(2, partition.coveringObjectsOf(1).base().leaderEpoch());
  }

  @Test
  void replicas_of_a_busy_log_wait_for_the_upload_so_that_one_compaction_sweep_leaves_no_residue() {
    given(
        compacted(
            new CompactionSettings(
                /* deleteRetentionMs= */ 0,
                /* minCleanableDirtyRatio= */ 0.5,
                /* minLagMs= */ 0,
                /* maxLagMs= */ 100 * INTERVAL_MS)),
        1,
        2);
    leadWithBothInSync(1, /* epoch= */ 1);
    writeKeys("k=1", "k=2");
    for (int i = 0; i < 100; i++) {
      writeKeys("other" + i + "=1");
      partition.advanceMs(INTERVAL_MS / 5);
    }

    for (int id : List.of(1, 2)) {
      assertTrue(partition.log(id).compaction().endOffset() > 0);
      assertFalse(partition.log(id).mayHaveRemovedRecordsOnDisk());
    }
  }
}
