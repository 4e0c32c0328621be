package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.InMemoryJournal.result;
import static io.tidemark.internal.entityjournal.StreamId.Kind.EVENTS;
import static io.tidemark.internal.entityjournal.StreamId.Kind.SNAPSHOTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Which records a replica reads and returns for queries from a time and from snapshots. */
class ScanReadsTest {
  private static final int PAGE_BYTES = 64 << 10;
  private static final ScanFilter FILTER =
      ScanFilter.of(IndexKey.type(EVENTS, "A"), IndexKey.type(SNAPSHOTS, "A"));

  private final InMemoryJournal journal = new InMemoryJournal();

  private List<ScannedRecord> scan(ScanFilter filter) {
    journal.fetchedRecords = 0;
    journal.walkedRecords = 0;
    return journal.scanAll(filter, PAGE_BYTES).stream()
        .flatMap(it -> it.entries().stream())
        .toList();
  }

  private List<Long> offsetsFromTime(long timestamp) {
    return scan(FILTER.withMinTimestamp(timestamp)).stream().map(ScannedRecord::offset).toList();
  }

  private ScanFilter withHints(long queryStart, long queryEnd) {
    return FILTER.withSnapshotHints().forQuery(new QueryRange(queryStart, queryEnd));
  }

  private List<ScannedRecord> scanWithHints() {
    return scan(withHints(0, journal.end()));
  }

  private static List<Long> sequenceNrs(List<ScannedRecord> records) {
    return records.stream().map(it -> it.link().sequenceNr()).toList();
  }

  private static boolean hasSnapshot(ScannedRecord record) {
    return record.snapshotHint() != null && record.snapshotHint().part().hasRemaining();
  }

  @Test
  void a_scan_from_a_time_skips_old_records_but_not_one_from_a_fast_clock() {
    for (int offset = 0; offset < 3_000; offset++) {
      journal.write("A|1", 1, offset == 1_000 ? 9_000 : offset, 900);
    }
    journal.restart(/* hasOptionalIndexes= */ true);

    assertThat(offsetsFromTime(2_999)).contains(1_000L, 2_999L);
    assertThat(journal.fetchedRecords).isLessThan(200);
    assertThat(offsetsFromTime(9_001)).isEmpty();
    assertThat(journal.fetchedRecords).isZero();
  }

  @Test
  void a_scan_from_a_time_returns_a_large_write_whose_timestamp_the_replica_does_not_know() {
    journal.write("A|1", 1, 5_000, 600 << 10);

    assertThat(offsetsFromTime(5_000)).containsExactly(journal.end() - 1);
  }

  @Test
  void after_a_checkpoint_of_the_first_release_only_later_records_are_skipped_or_get_hints() {
    journal.write("A|old", 100, 5_000, 1);
    journal.saveSnapshot("A|old", 100, 1);
    journal.writeOneByOne("A|other", 100);
    journal.restart(/* hasOptionalIndexes= */ false);
    journal.saveSnapshot("A|old", 50, 1);
    journal.writeOneByOne("A|other", 2_000);
    journal.restart(/* hasOptionalIndexes= */ true);

    assertThat(offsetsFromTime(5_000)).contains(0L).hasSizeLessThan(500);
    assertThat(scanWithHints().getFirst().snapshotHint()).isNull();
  }

  @Test
  void a_query_from_snapshots_gets_the_first_record_and_the_snapshot_without_another_read() {
    journal.writeOneByOne("A|1", 6);
    journal.saveSnapshot("A|1", 6, 10);
    journal.writeOneByOne("A|1", 6);
    journal.saveSnapshot("A|1", 12, 10);
    result(journal.snapshots.delete("A|1", new SnapshotRange(0, 6, 0, Long.MAX_VALUE)));
    journal.writeOneByOne("A|1", 1);

    List<ScannedRecord> records = scanWithHints();

    assertThat(sequenceNrs(records)).containsExactly(1L, 12L, 13L);
    assertThat(records).map(ScanReadsTest::hasSnapshot).containsExactly(false, true, false);
    assertThat(records).map(it -> it.value().hasRemaining()).containsExactly(false, false, true);
    assertThat(journal.walkedRecords).isZero();
  }

  @Test
  void a_resumed_query_gets_its_first_record_of_an_entity() {
    journal.writeOneByOne("A|1", 12);
    journal.saveSnapshot("A|1", 12, 10);

    assertThat(sequenceNrs(scan(withHints(5, journal.end())))).endsWith(5L, 6L, 12L);
  }

  @Test
  void a_resumed_query_gets_its_first_record_of_an_entity_after_an_abandoned_large_write() {
    journal.writeOneByOne("A|1", 3);
    long queryStart = journal.end();
    journal.writeOneByOne("B|1", 1_000);
    journal.abandonLargeWrite("A|1");
    journal.writeOneByOne("A|1", 9);
    journal.saveSnapshot("A|1", 12, 10);

    assertThat(sequenceNrs(scan(withHints(queryStart, journal.end())))).endsWith(4L, 12L);
  }

  @Test
  void no_event_is_omitted_for_a_snapshot_that_was_saved_after_the_query_started() {
    journal.writeOneByOne("A|1", 5);
    long queryEnd = journal.end();
    journal.saveSnapshot("A|1", 5, 10);

    assertThat(sequenceNrs(scan(withHints(0, queryEnd)))).startsWith(1L, 2L, 3L, 4L, 5L);
  }

  @Test
  void distant_snapshots_are_read_from_the_log_and_keep_each_page_within_its_limit() {
    for (int entity = 0; entity < 50; entity++) {
      journal.write("A|" + entity, 3, 0, 10);
    }
    journal.write("B|1", 1, 0, 300 << 10);
    for (int entity = 0; entity < 50; entity++) {
      journal.saveSnapshot("A|" + entity, 3, 10_000);
    }

    assertThat(scanWithHints()).hasSize(50).allMatch(ScanReadsTest::hasSnapshot);
    assertThat(journal.scanAll(withHints(0, journal.end()), PAGE_BYTES))
        .map(page -> page.entries().stream().mapToInt(ScannedRecord::estimatedHeapBytes).sum())
        .allMatch(bytes -> bytes <= PAGE_BYTES);
  }

  @Test
  void each_hint_agrees_with_loading_the_snapshot_despite_deletions_purges_and_rollbacks() {
    Random random = new Random(1);
    int attached = 0;
    for (int step = 0; step < 300; step++) {
      String id = "A|" + random.nextInt(3);
      long highest = result(journal.events.readHead(id)).sequenceNr();
      long some = Math.max(0, highest + 1 - random.nextInt(5));
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3, 4 -> journal.saveSnapshot(id, some, step % 50 == 0 ? 140_000 : step);
        case 5, 6 -> {
          var range = new SnapshotRange(random.nextInt(2) * some, some, 0, Long.MAX_VALUE);
          result(journal.snapshots.delete(id, range));
        }
        case 7 -> result(journal.events.purge(id, ""));
        case 8 -> journal.restart(random.nextBoolean());
        default -> journal.write(id, 1 + random.nextInt(3), 0, 1);
      }
      for (ScannedRecord record : scanWithHints()) {
        assertHintIsRight(record);
        attached += hasSnapshot(record) ? 1 : 0;
      }
    }
    assertThat(attached).isGreaterThan(100);
  }

  private void assertHintIsRight(ScannedRecord record) {
    SnapshotHint hint = record.snapshotHint();
    if (hint == null) {
      return;
    }
    var loaded = result(journal.snapshots.load(record.id().persistenceId(), SnapshotRange.ALL));
    assertThat(hint.sequenceNr()).isEqualTo(loaded.map(Snapshot::sequenceNr).orElse(0L));
    assertThat(hint.sequenceNr() == 0).isEqualTo(loaded.isEmpty());
    if (hasSnapshot(record)) {
      SnapshotPart part = (SnapshotPart) JournalRecord.decode(hint.part());
      assertThat(loaded).contains(Snapshot.decode(part, part.bytes()));
    }
  }
}
