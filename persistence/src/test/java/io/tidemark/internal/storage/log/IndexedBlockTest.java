package io.tidemark.internal.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Compression;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogFixtures;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.log.read.LoadedBlock;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.IndexRow;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every record of a log must be found in one block of at most 16 KiB, whatever has happened to the
 * files.
 */
class IndexedBlockTest {
  private static final long SEED = Seeds.fromProperty("tidemark.index.seed");
  private static final String ID = "log";

  private final Random random = new Random(SEED);
  private final List<RecordBatch> expected = new ArrayList<>();
  private LogState state = LogState.EMPTY;
  private SegmentLogRegistry logs;
  @TempDir Path directory;

  @BeforeEach
  void open() throws IOException {
    System.out.println("-Dtidemark.index.seed=" + SEED);
    logs =
        new SegmentLogRegistry(
            directory, new SegmentSizes(3 << 19, 3 << 20), 16, StorageMetrics.NONE, Runnable::run);
  }

  @AfterEach
  void close() throws IOException {
    logs.close();
  }

  private void add(LogEvent event) throws IOException {
    state = state.apply(event);
    LogFixtures.write(logs.log(ID), state.sequenceNr(), event);
  }

  private RecordBatch batch(long offset, int records) {
    var builder = new RecordBatchBuilder(Compression.NONE, 64);
    for (int i = 0; i < records; i++) {
      byte[] value = new byte[random.nextInt(2_000)];
      random.nextBytes(value);
      builder.append(random.nextInt(1 << 30), null, ByteBuffer.wrap(value), List.of());
    }
    return RecordBatch.at(builder.build(offset, 1), 0);
  }

  /** Mixes small and large events, events without records, and truncations. */
  private void append(int records) throws IOException {
    for (long end = state.endOffset() + records; state.endOffset() < end; ) {
      List<RecordBatch> batches = new ArrayList<>();
      long offset = state.endOffset();
      for (int left = random.nextInt(10) == 0 ? 20 : 1; left > 0; left--) {
        RecordBatch batch = batch(offset, 1 + random.nextInt(random.nextInt(20) == 0 ? 150 : 3));
        batches.add(batch);
        offset = batch.nextOffset();
      }
      add(new LogEvent.BatchesAppended(RecordBatches.join(batches), 0));
      expected.addAll(batches);
      // A truncation would abort a running compaction pass.
      if (random.nextInt(20) == 0 && state.compaction().runningPass() == null) {
        add(new LogEvent.LogTruncated(expected.remove(expected.size() - 1).baseOffset()));
      } else if (random.nextInt(5) == 0) {
        add(new LogEvent.HighWatermarkCheckpointed(0));
      }
    }
  }

  private void assertEachRecordTakesOneSmallRead() throws IOException {
    for (RecordBatch batch : expected) {
      for (Record record : batch.records()) {
        OffsetSearch search = OffsetSearch.of(state, record.offset());
        IndexedBlock block = IndexedBlock.find(logs.log(ID).view(), search);
        assertThat(block.row().length()).isLessThanOrEqualTo(16 << 10);
        assertThat(block.read().find(search).records()).contains(record);
      }
    }
  }

  private List<Path> indexFiles() throws IOException {
    return SegmentLogFixture.segmentsIn(logs.folder(ID)).stream()
        .map(SegmentFiles::indexFileOf)
        .toList();
  }

  @Test
  void reading_neighbouring_records_backwards_loads_each_block_once_and_no_truncated_batch()
      throws IOException {
    append(1_000);
    List<IndexRow> loadedRows = new ArrayList<>();
    JournalEntrySource counting =
        new JournalEntrySource() {
          @Override
          public void read(String id, long fromSequenceNr, Visitor visitor) {
            throw new AssertionError("the index leads to every record");
          }

          @Override
          public LoadedBlock readIndexed(String id, OffsetSearch search) throws IOException {
            loadedRows.add(IndexedBlock.find(logs.log(id).view(), search).row());
            return logs.readIndexed(id, search);
          }
        };
    var batches = new BatchReader(counting, ID).randomAccess(state);

    for (RecordBatch batch : expected.reversed()) {
      for (Record record : batch.records().reversed()) {
        assertThat(batches.batchAt(record.offset()).records()).contains(record);
      }
    }

    assertThat(loadedRows.stream().map(it -> List.of(it.sequenceNr(), it.firstOffset())))
        .doesNotHaveDuplicates();
  }

  @Test
  void lookups_return_compacted_batches_only_after_the_compaction_pass_is_complete()
      throws IOException {
    append(1_000);
    List<RecordBatch> copies =
        expected.stream().map(it -> batch(it.baseOffset(), it.recordCount())).toList();
    long end = state.endOffset();
    add(new LogEvent.CompactionStarted(false));
    append(100);
    for (RecordBatch copy : copies) {
      add(new LogEvent.BatchesCompacted(new ParsedBatches(copy.buffer()), 0, null));
      append(random.nextInt(5) / 4);
    }
    assertEachRecordTakesOneSmallRead();

    var range = new CompactedRange(0, end, end, end, 0, CompactedRange.Tombstones.NONE);
    add(new LogEvent.BatchesCompacted(new ParsedBatches(ByteBuffer.allocate(0)), 0, range));
    Collections.copy(expected, copies);

    assertEachRecordTakesOneSmallRead();
  }

  @ParameterizedTest
  @ValueSource(strings = {"intact", "missing", "outdated", "damaged", "cut off", "foreign"})
  @Tag("long")
  void after_a_restart_an_index_is_rebuilt_if_necessary(String fault) throws IOException {
    append(500);
    logs.log(ID).checkpoint();
    byte[] early = Files.readAllBytes(indexFiles().get(0));
    append(4_500);
    close();
    for (Path index : indexFiles()) {
      switch (fault) {
        case "missing" -> Files.delete(index);
        case "outdated" -> Files.write(indexFiles().get(0), early);
        case "damaged" -> SegmentLogFixture.damage(index, random.nextLong(Files.size(index)));
        case "cut off" -> Files.write(index, Arrays.copyOf(Files.readAllBytes(index), 50));
        case "foreign" -> Files.write(index, early);
        default -> assertThat(index).exists();
      }
    }

    open();
    append(100);

    assertEachRecordTakesOneSmallRead();
    assertThat(Files.size(indexFiles().get(0))).isGreaterThan(early.length);
  }

  @Test
  @Tag("long")
  void damage_to_an_index_that_is_in_use_loses_no_record() throws IOException {
    // A cached page would hide the damage.
    logs.limitIndexCache(0);
    append(5_000);
    assertEachRecordTakesOneSmallRead();
    Path index = indexFiles().get(1);
    for (int i = 0; i < 30; i++) {
      SegmentLogFixture.damage(index, random.nextLong(Files.size(index)));
    }

    BatchReader reader = new BatchReader(logs, ID);
    for (RecordBatch batch : expected) {
      assertThat(reader.randomAccess(state).batchAt(batch.baseOffset()).records())
          .contains(batch.records().get(0));
    }

    Files.write(index, new byte[0]);
    assertEachRecordTakesOneSmallRead();
    assertThat(index).as("the rebuilt index").isNotEmptyFile();
  }

  @Test
  void index_rows_of_entries_lost_in_a_power_loss_are_discarded() throws IOException {
    append(200);
    Path segment = SegmentLogFixture.segmentsIn(logs.folder(ID)).get(0);
    byte[] flushed = Files.readAllBytes(segment);
    LogState before = state;
    int batches = expected.size();
    append(100);
    IndexFile.write(logs.log(ID).segments().lastSegment(), logs.log(ID).view().failures());
    logs.fileHandles().close();
    Files.write(segment, flushed);
    state = before;
    expected.subList(batches, expected.size()).clear();

    open();
    append(200);

    assertEachRecordTakesOneSmallRead();
  }
}
