package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ArchivedPartition.INTERVAL_MS;
import static io.tidemark.internal.partition.ArchivedPartition.baseObjectBetween;
import static io.tidemark.internal.partition.ArchivedPartition.compacted;
import static io.tidemark.internal.partition.ArchivedPartition.keepingAll;
import static io.tidemark.internal.partition.ArchivedPartition.objectBetween;
import static io.tidemark.internal.partition.ArchivedPartition.recordsOf;
import static io.tidemark.internal.partition.CompactedPartition.abortMarker;
import static io.tidemark.internal.partition.CompactedPartition.builder;
import static io.tidemark.internal.partition.CompactedPartition.commitMarker;
import static io.tidemark.internal.partition.CompactedPartition.inTransaction;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.ObjectMergePass;
import io.tidemark.internal.backup.archive.ObjectMergePolicy;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Merged and trimmed objects, and those who still know the old ones. */
class MergeScenariosTest {
  private static final ObjectMergePolicy EAGER =
      new ObjectMergePolicy(
          /* minObjects= */ 2, /* maxBytes= */ 1 << 20, /* periodMs= */ Long.MAX_VALUE);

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

  private void uploadEach(String... values) {
    for (String value : values) {
      upload(builder(value).build(0, -1));
    }
  }

  private void upload(ByteBuffer batch) {
    scenario.produce(scenario.state().leader(), Acks.ALL, batch);
    partition.advanceMs(2 * INTERVAL_MS);
  }

  private LogRange backup() {
    LogState log = partition.log(scenario.state().leader());
    return LogRange.of(log, log.endOffset());
  }

  private boolean pass(LogRange oldest, LogRange newest) {
    return new ObjectMergePass(
            partition.folder,
            ArchiveListing.list(partition.folder),
            ObjectPrefetcher.Threads.NONE,
            TransferMemory.unlimited())
        .run(oldest, newest, EAGER);
  }

  private void merge(LogRange newest) {
    assertTrue(pass(null, newest));
    assertFalse(pass(null, newest));
  }

  private void expireBefore(LogRange oldest) {
    ArchiveListing.list(partition.folder).deleteUnneeded(partition.folder, oldest, backup());
    pass(oldest, backup());
    pass(oldest, backup());
  }

  private boolean storeHas(String text) {
    return partition.store.list(/* folder= */ "", /* startAfter= */ "", Integer.MAX_VALUE).stream()
        .anyMatch(
            it ->
                new String(partition.store.bytesOf(it), StandardCharsets.ISO_8859_1)
                    .contains(text));
  }

  /** Checks scenario a11 of docs/internals/modules.md. */
  @Test
  void a_running_restore_continues_after_its_objects_are_merged_across_leader_epochs() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    uploadEach("a", "b", "c");
    BackupLogReader running = partition.restored(backup());
    // The first read lists the objects, and the reader keeps that listing.
    running.readNextEvent(LogState.EMPTY);
    leadAlone(1, /* epoch= */ 2);
    uploadEach("d");

    merge(backup());

    assertEquals(
        List.of(objectBetween(0, 1, /* epoch= */ 1), objectBetween(1, 4, /* epoch= */ 2)),
        partition.objects());
    assertEquals(List.of("0@1 a", "1@1 b", "2@1 c"), recordsOf(running));
  }

  /** Checks scenario a11 of docs/internals/modules.md. */
  @Test
  void a_late_merge_of_a_diverged_history_keeps_the_records_of_the_unclean_leader() {
    given(keepingAll(), 1, 2);
    leadWithBothInSync(1, /* epoch= */ 1);
    uploadEach("a", "b", "c");
    scenario.crash(2);
    leadAlone(1, /* epoch= */ 2);
    uploadEach("lost");
    LogRange lost = backup();
    scenario.crash(1);
    scenario.electUncleanly(2, /* leaderEpoch= */ 3);
    scenario.restart(2);
    partition.advanceMs(INTERVAL_MS);
    uploadEach("d", "e");

    merge(lost);

    assertEquals(
        List.of(
            objectBetween(0, 1, /* epoch= */ 1),
            objectBetween(1, 4, /* epoch= */ 2),
            objectBetween(3, 4, /* epoch= */ 3),
            objectBetween(4, 5, /* epoch= */ 3)),
        partition.objects());
    assertEquals(
        List.of("0@1 a", "1@1 b", "2@1 c", "3@3 d", "4@3 e"), partition.restoredRecordsOf(2));
  }

  @Test
  void a_merge_preserves_the_producer_state_at_offsets_inside_the_object() {
    given(keepingAll(), 1);
    String large = "x".repeat(1 << 10);
    for (ByteBuffer batch :
        List.of(
            inTransaction(/* producerId= */ 7, /* sequence= */ 0, large),
            inTransaction(/* producerId= */ 8, /* sequence= */ 0, large),
            inTransaction(/* producerId= */ 7, /* sequence= */ 1, large),
            abortMarker(/* producerId= */ 7),
            inTransaction(/* producerId= */ 8, /* sequence= */ 1, large),
            commitMarker(/* producerId= */ 8))) {
      scenario
          .replica(1)
          .with(
              new LogEvent.BatchesAppended(
                  ParsedBatches.parseAndAssignOffsets(batch, scenario.replica(1).endOffset(), 0),
                  Long.MAX_VALUE));
    }
    leadAlone(1, /* epoch= */ 1);
    Supplier<List<Object>> states =
        () ->
            LongStream.of(2, 3, 5, 6)
                .<Object>mapToObj(it -> objectAt(it - 1).producersAt(it))
                .toList();
    List<Object> before = states.get();

    merge(backup());

    assertEquals(
        List.of(objectBetween(0, 1, /* epoch= */ 0), objectBetween(1, 6, /* epoch= */ 0)),
        partition.objects());
    assertEquals(before, states.get());
  }

  @Test
  void a_restore_reads_a_merged_object_only_up_to_the_end_of_its_backup() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    uploadEach("a", "b", "c");
    LogRange older = backup();
    uploadEach("later");

    merge(backup());

    assertEquals(List.of("0@1 a", "1@1 b", "2@1 c"), recordsOf(partition.restored(older)));
  }

  /** Opens the object that contains the offset. */
  private ArchivedObject objectAt(long offset) {
    return ArchivedObject.open(partition.folder, partition.coveringObjectsOf(1).objectAt(offset));
  }

  @Test
  void a_damaged_merged_object_is_deleted_and_its_source_objects_are_kept() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    uploadEach("a", "b", "c");
    pass(null, backup());
    partition
            .store
            .bytesOf(partition.folder.path() + partition.coveringObjectsOf(1).objectAt(1))[70] ^=
        1;

    assertThrows(ObjectStoreException.class, () -> pass(null, backup()));

    assertEquals(
        List.of(
            objectBetween(0, 1, /* epoch= */ 1),
            objectBetween(1, 2, /* epoch= */ 1),
            objectBetween(2, 3, /* epoch= */ 1)),
        partition.objects());
  }

  /** Checks scenario a12 of docs/internals/modules.md. */
  @Test
  void a_deleted_record_is_erased_from_the_store_when_the_last_backup_that_contains_it_expires() {
    given(keepingAll(), 1);
    leadAlone(1, /* epoch= */ 1);
    partition.write("SECRET-1");
    upload(builder("SECRET-2", "kept").setProducer(9, (short) 0, 0).build(0, -1));
    LogRange before = backup();
    scenario.deleteBefore(1, 2);
    partition.runUntilIdle();

    expireBefore(before);
    assertEquals(
        List.of("0@1 SECRET-1", "1@1 SECRET-2", "2@1 kept"), recordsOf(partition.restored(before)));
    expireBefore(backup());

    assertFalse(storeHas("SECRET"));
    assertEquals(List.of("1@1 ", "2@1 kept"), recordsOf(partition.restored(backup())));
  }

  /** Checks scenario a12 of docs/internals/modules.md. */
  @Test
  void
      compacted_and_deleted_values_are_erased_from_merged_and_base_objects_when_their_backups_expire() {
    given(compacted(CompactionSettings.DEFAULT), 1);
    leadAlone(1, /* epoch= */ 1);
    uploadEach("a=DELETED", "k=REPLACED", "k=new");
    scenario.compact(1);
    partition.advanceMs(5 * INTERVAL_MS);
    uploadEach("b=kept");
    merge(backup());
    scenario.advanceMs(CompactedPartition.DAY);
    partition.runUntilIdle();
    assertEquals(
        List.of(
            objectBetween(0, 1, /* epoch= */ 1),
            baseObjectBetween(0, 3, /* epoch= */ 1),
            objectBetween(1, 4, /* epoch= */ 1)),
        partition.objects());

    expireBefore(backup());
    assertFalse(storeHas("REPLACED"));
    scenario.deleteBefore(1, 1);
    partition.runUntilIdle();
    expireBefore(backup());

    assertFalse(storeHas("DELETED"));
    assertEquals(List.of("0@1 ", "2@1 new", "3@1 kept"), recordsOf(partition.restored(backup())));
  }

  @Test
  void
      a_backup_from_before_a_record_deletion_is_not_restored_from_a_base_object_that_lacks_the_record() {
    given(compacted(CompactionSettings.DEFAULT), 1);
    leadAlone(1, /* epoch= */ 1);
    upload(builder("a=deleted", "b=kept").setProducer(9, (short) 0, 0).build(0, -1));
    uploadEach("k=1", "k=2");
    LogRange before = backup();
    scenario.deleteBefore(1, 1);
    partition.runUntilIdle();

    scenario.compact(1);
    partition.advanceMs(5 * INTERVAL_MS);
    scenario.advanceMs(CompactedPartition.DAY);
    partition.runUntilIdle();

    assertEquals(4, partition.coveringObjectsOf(1).compactedHighWatermark());
    assertEquals("0@1 deleted", recordsOf(partition.restored(before)).get(0));
  }
}
