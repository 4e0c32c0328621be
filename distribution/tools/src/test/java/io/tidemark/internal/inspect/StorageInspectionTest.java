package io.tidemark.internal.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.persistence.typed.javadsl.RetentionCriteria;
import io.tidemark.common.Compression;
import io.tidemark.internal.inspect.LogInspectionReport.Damaged;
import io.tidemark.internal.inspect.LogInspectionReport.Epoch;
import io.tidemark.internal.inspect.LogInspectionReport.Offsets;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageInspectionTest {
  private static final String ID = "orders-0@1";
  private static final RetentionCriteria NO_SNAPSHOTS = RetentionCriteria.disabled();

  /** The offsets of a log after all events of {@link #sampleEvents}. */
  private static final Offsets FINAL_OFFSETS =
      new Offsets(
          /* startOffset= */ 12,
          /* endOffset= */ 40,
          /* highWatermark= */ 38,
          /* compactedEndOffset= */ 0,
          List.of(new Epoch(0, 12), new Epoch(3, 38)));

  @TempDir Path directory;

  private static ByteBuffer batch(int epoch, long baseOffset, int count) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    for (int i = 0; i < count; i++) {
      builder.append(1_700_000_000_000L, null, ByteBuffer.wrap(new byte[300]), List.of());
    }
    return builder.build(baseOffset, epoch);
  }

  private static BatchesAppended appended(int epoch, long baseOffset, int count) {
    return new BatchesAppended(batch(epoch, baseOffset, count), baseOffset);
  }

  private static List<LogEvent> sampleEvents() {
    List<LogEvent> events = new ArrayList<>();
    events.add(new LeaderEpochStarted(0, 0));
    for (int i = 0; i < 10; i++) {
      events.add(appended(/* epoch= */ 0, i * 4L, /* count= */ 4));
    }
    events.add(new LogTruncated(38));
    events.add(new LeaderEpochStarted(3, 38));
    events.add(appended(/* epoch= */ 3, /* baseOffset= */ 38, /* count= */ 2));
    events.add(new LogStartAdvanced(12));
    return events;
  }

  private LogInspectionReport inspect(List<InspectedEntry> entries) throws IOException {
    return StorageInspection.open(directory)
        .inspect(
            ID,
            new StorageInspection.Listener() {
              @Override
              public void onEntry(InspectedEntry entry) {
                entries.add(entry);
              }
            });
  }

  private LogInspectionReport inspect() throws IOException {
    return inspect(new ArrayList<>());
  }

  private Damaged onlyDamage() throws IOException {
    List<Damaged> damages = inspect().damages();
    assertEquals(1, damages.size(), damages::toString);
    return damages.get(0);
  }

  private List<Path> files(String folder) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(folder).resolve("orders-0%401"))) {
      return files.sorted().toList();
    }
  }

  @Test
  void inspecting_an_intact_partition_log_reports_its_events_offsets_and_leader_epochs()
      throws IOException {
    EventWriter.write(directory, ID, LogState::apply, NO_SNAPSHOTS, sampleEvents());
    List<InspectedEntry> entries = new ArrayList<>();

    LogInspectionReport report = inspect(entries);

    assertEquals(List.of(), report.damages());
    assertEquals(15, report.highestSequenceNr());
    assertEquals(15, report.entries());
    assertThat(report.segments()).isGreaterThan(2);
    assertEquals(FINAL_OFFSETS, report.offsets().orElseThrow());
    assertEquals("batches-appended", entries.get(1).event());
    assertEquals(3, entries.get(1).batches().get(0).lastOffset());
    assertEquals("log-truncated", entries.get(11).event());
    assertEquals(38L, entries.get(11).fields().get("endOffset"));
  }

  @Test
  void offsets_and_epochs_are_rebuilt_from_the_snapshot_when_the_first_events_are_deleted()
      throws IOException {
    RetentionCriteria deleting = RetentionCriteria.snapshotEvery(4, 1).withDeleteEventsOnSnapshot();
    EventWriter.write(directory, ID, LogState::apply, deleting, sampleEvents());

    LogInspectionReport report = inspect();

    assertEquals(List.of(), report.damages());
    assertThat(report.deletedToSequenceNr()).as(report::toString).isGreaterThan(0);
    assertEquals(FINAL_OFFSETS, report.offsets().orElseThrow());
  }

  @Test
  void deleted_events_without_a_snapshot_are_reported_as_damage() throws IOException {
    RetentionCriteria deleting = RetentionCriteria.snapshotEvery(4, 1).withDeleteEventsOnSnapshot();
    EventWriter.write(directory, ID, LogState::apply, deleting, sampleEvents());
    for (Path snapshot : files("snapshots")) {
      Files.delete(snapshot);
    }

    assertThat(onlyDamage().what()).contains("no snapshot covers them");
  }

  @Test
  void a_snapshot_from_before_the_erasure_of_deleted_records_is_not_reported_as_damage()
      throws IOException {
    BatchesAppended original = appended(/* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 4);
    RecordBatch erased = BatchRewriter.eraseRecordsBelow(original.content().list().getFirst(), 3);
    EventWriter.write(
        directory,
        ID,
        (state, event) -> state.apply(event instanceof BatchesAppended ? original : event),
        RetentionCriteria.snapshotEvery(2, 1),
        List.of(
            new LeaderEpochStarted(0, 0),
            new BatchesAppended(erased.buffer(), 0),
            new LogStartAdvanced(3)));

    assertThat(files("snapshots")).isNotEmpty();
    assertEquals(List.of(), inspect().damages());
  }

  /** Cleans the offsets 0 to 7 into these batches. */
  private void writeCompactionPass(ByteBuffer... batches) {
    List<LogEvent> events = new ArrayList<>(sampleEvents().subList(0, 3));
    events.add(new LogEvent.CompactionStarted(false));
    for (ByteBuffer batch : batches) {
      events.add(new LogEvent.BatchesCompacted(new ParsedBatches(batch), 0, null));
    }
    var range =
        new CompactedRange(
            /* startOffset= */ 0,
            /* endOffset= */ 8,
            /* highWatermark= */ 8,
            /* firstDirtyOffset= */ 8,
            /* tombstonesRemovedBelow= */ 0,
            CompactedRange.Tombstones.NONE);
    events.add(new LogEvent.BatchesCompacted(new ParsedBatches(ByteBuffer.allocate(0)), 0, range));
    EventWriter.write(directory, ID, LogState::apply, NO_SNAPSHOTS, events);
  }

  @Test
  void inspecting_a_compacted_log_lists_its_compacted_batches_and_finds_no_damage()
      throws IOException {
    writeCompactionPass(
        batch(/* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 3),
        batch(/* epoch= */ 0, /* baseOffset= */ 3, /* count= */ 5));
    List<InspectedEntry> entries = new ArrayList<>();

    LogInspectionReport report = inspect(entries);

    assertEquals(List.of(), report.damages());
    assertEquals(8, report.offsets().orElseThrow().compactedEndOffset());
    assertEquals("batches-cleaned", entries.get(5).event());
    assertEquals(7, entries.get(5).batches().get(0).lastOffset());
  }

  @ParameterizedTest
  @CsvSource({
    "0, 4, 4, begins at offset 4 instead of 3",
    "0, 3, 4, do not cover the offsets 0 to 7",
    "1, 4, 4, do not cover the offsets 0 to 7"
  })
  void an_offset_gap_in_the_compacted_batches_is_reported_as_damage(
      int first, int second, int count, String text) throws IOException {
    writeCompactionPass(
        batch(/* epoch= */ 0, first, /* count= */ 3), batch(/* epoch= */ 0, second, count));

    assertTrue(onlyDamage().what().contains(text), onlyDamage()::what);
  }

  @Test
  void a_batch_with_a_wrong_checksum_inside_a_valid_journal_entry_is_reported_as_damage()
      throws IOException {
    ByteBuffer corrupt = batch(/* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 2);
    corrupt.put(corrupt.limit() - 1, (byte) 1);
    List<LogEvent> events = List.of(new LeaderEpochStarted(0, 0), new BatchesAppended(corrupt, 0));
    EventWriter.write(directory, ID, LogState::apply, NO_SNAPSHOTS, events);
    List<InspectedEntry> entries = new ArrayList<>();

    LogInspectionReport report = inspect(entries);

    Damaged damage = report.damages().get(0);
    assertEquals(2, damage.sequenceNr());
    assertEquals(entries.get(1).position(), damage.position());
    assertTrue(damage.what().contains("checksum"), damage::what);
    assertTrue(!entries.get(1).batches().get(0).checksumMatches());
  }

  @Test
  void an_invalid_batch_and_an_out_of_sequence_event_are_reported_as_damage() throws IOException {
    List<LogEvent> events =
        List.of(new LeaderEpochStarted(0, 0), new BatchesAppended(ByteBuffer.allocate(90), 0));
    EventWriter.write(directory, ID, (state, event) -> state, NO_SNAPSHOTS, events);
    assertThat(onlyDamage().what()).contains("magic");

    EventWriter.write(
        directory, "b", (state, event) -> state, NO_SNAPSHOTS, List.of(new LogTruncated(9)));
    LogInspectionReport report =
        StorageInspection.open(directory).inspect("b", new StorageInspection.Listener() {});
    assertTrue(
        report.damages().get(0).what().startsWith("event does not fit the log"), report::toString);
  }

  @Test
  void a_snapshot_that_does_not_match_its_events_is_reported_as_damage() throws IOException {
    RetentionCriteria snapshots = RetentionCriteria.snapshotEvery(4, 9);
    EventWriter.write(directory, ID, (state, event) -> state, snapshots, sampleEvents());

    Damaged damage = onlyDamage();

    assertTrue(damage.file().endsWith(".snap"), damage::toString);
    assertEquals(12, damage.sequenceNr());
  }

  @Test
  void a_snapshot_beyond_the_end_of_the_log_is_reported_as_damage() throws IOException {
    RetentionCriteria snapshots = RetentionCriteria.snapshotEvery(14, 9);
    EventWriter.write(directory, ID, LogState::apply, snapshots, sampleEvents());
    for (Path file : files("journal")) {
      Files.delete(file);
    }

    assertEquals("a snapshot beyond the end of the log", onlyDamage().what());
  }

  @Test
  void an_unreadable_snapshot_is_reported_as_damage() throws IOException {
    RetentionCriteria snapshots = RetentionCriteria.snapshotEvery(14, 9);
    EventWriter.write(directory, ID, LogState::apply, snapshots, sampleEvents());
    Path snapshot = files("snapshots").get(0);
    byte[] bytes = Files.readAllBytes(snapshot);
    bytes[bytes.length - 1] ^= 1;
    Files.write(snapshot, bytes);

    assertEquals("unreadable snapshot", onlyDamage().what());
  }
}
