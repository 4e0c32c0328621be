package io.tidemark.internal.storage.log;

import static io.tidemark.internal.storage.repair.RepairableReplica.ID;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.repair.RepairableReplica;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Each record's key and value contain its offset, so that the files show which records remain. */
class SegmentEraserTest {
  private static final Pattern CONTENT = Pattern.compile("<([0-9]+)>");
  private static final int BATCH_RECORDS = 4;

  private final RepairableReplica replica;

  SegmentEraserTest() throws IOException {
    replica = new RepairableReplica(new SimulatedDisk());
  }

  private static ByteBuffer content(long offset) {
    return ISO_8859_1.encode("<" + offset + ">" + " ".repeat(60));
  }

  private static ByteBuffer batch(long baseOffset, Compression compression) {
    RecordBatchBuilder builder = new RecordBatchBuilder(compression, 1_000);
    for (long offset = baseOffset; offset < baseOffset + BATCH_RECORDS; offset++) {
      builder.append(offset, content(offset), content(offset), List.of());
    }
    return builder.build(baseOffset, 1);
  }

  private void appendUpTo(long endOffset) throws IOException {
    while (replica.state.endOffset() < endOffset) {
      ByteBuffer batch = batch(replica.state.endOffset(), Compression.NONE);
      replica.write(new LogEvent.BatchesAppended(batch, endOffset).withWriteTime(1_000));
    }
  }

  /** Writes a compaction pass that keeps every record below the offset. */
  private void compactUpTo(long endOffset, boolean completes) throws IOException {
    replica.logs.log(ID).sealLastSegment();
    replica.write(new LogEvent.CompactionStarted(false));
    for (long offset = 0; offset < endOffset; offset += BATCH_RECORDS) {
      CompactedRange range =
          completes && offset + BATCH_RECORDS == endOffset
              ? new CompactedRange(
                  0, endOffset, endOffset, endOffset, 0, CompactedRange.Tombstones.NONE)
              : null;
      replica.write(
          new LogEvent.BatchesCompacted(
              new ParsedBatches(batch(offset, Compression.NONE)), 1, range));
    }
  }

  private static void erase(RepairableReplica target) throws IOException {
    SegmentEraser.erase(
        target.logs.log(ID), () -> target.state, Long.MAX_VALUE, () -> Long.MAX_VALUE);
  }

  private void deleteAndErase(long startOffset) throws IOException {
    replica.write(new LogEvent.LogStartAdvanced(startOffset));
    erase(replica);
  }

  private static SortedSet<Long> offsetsInFiles(RepairableReplica target) {
    SortedSet<Long> offsets = new TreeSet<>();
    for (byte[] file : target.disk.files().values()) {
      CONTENT
          .matcher(new String(file, ISO_8859_1))
          .results()
          .forEach(match -> offsets.add(Long.valueOf(match.group(1))));
    }
    return offsets;
  }

  private static List<Long> readableOffsets(RepairableReplica target) throws IOException {
    LogState log = target.state;
    ByteBuffer batches =
        new BatchReader(target.logs, ID).read(log, log.startOffset(), log.endOffset(), 1 << 20);
    List<Long> offsets = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.parse(batches)) {
      batch.validate();
      assertThat(batch.recordCount()).isEqualTo(BATCH_RECORDS);
      for (RecordReader record = batch.reader(); record.next(); ) {
        if (content(record.offset()).equals(record.value())) {
          offsets.add(record.offset());
        }
      }
    }
    return offsets;
  }

  private static List<Long> offsets(long from, long until) {
    return LongStream.range(from, until).boxed().toList();
  }

  private static void assertHasExactly(RepairableReplica target, long from, long until)
      throws IOException {
    assertThat(offsetsInFiles(target)).containsExactlyElementsOf(offsets(from, until));
    assertThat(readableOffsets(target)).isEqualTo(offsets(from, until));
  }

  @Test
  void records_are_erased_up_to_the_middle_of_a_batch_and_later_segments_are_not_rewritten()
      throws IOException {
    appendUpTo(200);
    var lastSegment = replica.segments().getLast();

    deleteAndErase(42);

    assertHasExactly(replica, 42, 200);
    assertThat(replica.segments().getLast()).isEqualTo(lastSegment);
  }

  @Test
  void a_compressed_batch_loses_only_its_deleted_records() throws IOException {
    replica.write(new LogEvent.BatchesAppended(batch(0, Compression.GZIP), 0).withWriteTime(1));

    deleteAndErase(3);

    assertThat(readableOffsets(replica)).containsExactly(3L);
  }

  @Test
  void a_slow_log_keeps_one_file_through_many_erasures_and_recovers_from_its_events()
      throws IOException {
    for (long end = 8; end <= 80; end += 4) {
      appendUpTo(end);
      deleteAndErase(end - 5);
    }
    RepairableReplica restarted = new RepairableReplica(replica.disk.afterPowerLoss(_ -> 0));
    restarted.recover();

    assertThat(replica.segments()).hasSize(1);
    assertHasExactly(restarted, 75, 80);
    assertThat(restarted.state.timeline()).isEqualTo(replica.state.timeline());
  }

  @Test
  void a_repair_from_a_replica_that_has_not_erased_yet_brings_no_deleted_record_back()
      throws IOException {
    RepairableReplica peer = new RepairableReplica(new SimulatedDisk());
    peer.write(new LogEvent.BatchesAppended(batch(0, Compression.NONE), 4).withWriteTime(1_000));
    peer.write(new LogEvent.LogStartAdvanced(2));
    appendUpTo(8);
    deleteAndErase(2);
    replica.saveSnapshot();
    Path file = replica.segments().getFirst();
    replica.flipBit(file, new String(Files.readAllBytes(file), ISO_8859_1).indexOf("<2>"));

    assertThat(replica.repairFrom(peer)).isInstanceOf(RepairProgress.Finished.class);

    assertHasExactly(replica, 2, 8);
  }

  @Test
  void an_erasure_that_overlaps_a_repair_fails_so_that_it_is_repeated() throws IOException {
    appendUpTo(8);
    replica.write(new LogEvent.LogStartAdvanced(2));
    replica.saveSnapshot();
    DiskOperation erasure = () -> erase(replica);
    DiskOperation erasureDuringWholeRepair =
        () -> {
          erasure.run();
          assertThat(replica.repairFrom()).isInstanceOf(RepairProgress.Finished.class);
        };

    assertThatThrownBy(() -> replica.repairer.runErasure(ID, erasureDuringWholeRepair))
        .hasMessageContaining("began during the erasure");
    replica.repairer.runStep(ID, ReplacementBatches.NONE, /* isReplicaStopped= */ false);
    assertThatThrownBy(() -> replica.repairer.runErasure(ID, erasure))
        .hasMessageContaining("is being repaired");
    replica.repairer.abandon(ID);
    replica.repairer.runErasure(ID, erasure);

    assertHasExactly(replica, 2, 8);
  }

  @Test
  void a_second_erasure_rewrites_nothing() throws IOException {
    appendUpTo(40);
    deleteAndErase(40);
    var segments = replica.segments();

    erase(replica);

    assertThat(offsetsInFiles(replica)).isEmpty();
    assertThat(replica.segments()).isEqualTo(segments);
  }

  @Test
  void the_copies_of_truncations_and_of_abandoned_and_completed_compactions_are_erased()
      throws IOException {
    appendUpTo(80);
    replica.write(new LogEvent.LogTruncated(4));
    appendUpTo(120);
    compactUpTo(40, /* completes= */ false);
    replica.write(new LogEvent.CompactionStopped());
    appendUpTo(160);
    compactUpTo(100, /* completes= */ true);
    appendUpTo(200);

    deleteAndErase(22);
    assertHasExactly(replica, 22, 200);
    deleteAndErase(130);
    assertHasExactly(replica, 130, 200);
  }

  @Test
  void records_of_a_log_that_started_again_at_a_lower_offset_are_not_erased() throws IOException {
    appendUpTo(12);
    replica.write(new LogEvent.LogStartAdvanced(12));
    LogState beforeRestart = replica.state;
    replica.write(new LogEvent.LogRestarted(4));
    appendUpTo(12);

    SegmentEraser.erase(replica.logs.log(ID), () -> beforeRestart, 12, () -> Long.MAX_VALUE);

    assertHasExactly(replica, 4, 12);
  }

  @Test
  void an_erasure_without_room_for_the_copy_fails_and_changes_nothing() throws IOException {
    appendUpTo(8);
    replica.write(new LogEvent.LogStartAdvanced(4));

    assertThatThrownBy(
            () -> SegmentEraser.erase(replica.logs.log(ID), () -> replica.state, 4, () -> 0))
        .hasMessageContaining("no room");
    assertThat(offsetsInFiles(replica)).hasSize(8);
  }

  @Test
  void a_read_that_overlaps_an_erasure_sees_each_event_once() throws IOException {
    appendUpTo(100);
    replica.write(new LogEvent.LogStartAdvanced(90));
    List<Long> seen = new ArrayList<>();

    replica
        .logs
        .log(ID)
        .read(
            1,
            entry -> {
              if (seen.isEmpty()) {
                erase(replica);
              }
              return seen.add(entry.sequenceNr());
            });

    assertThat(seen).isEqualTo(offsets(1, replica.state.sequenceNr() + 1));
  }

  @Test
  void a_read_with_an_older_state_returns_no_erased_records() throws IOException {
    appendUpTo(8);
    LogState older = replica.state;
    BatchReader reader = new BatchReader(replica.logs, ID);

    reader.setErasedBelow(6);
    deleteAndErase(6);

    assertThat(reader.read(older, 0, 8, 1 << 20).remaining()).isZero();
    assertThat(reader.randomAccess(older).batchAt(5)).isNull();
    assertThat(reader.randomAccess(older).batchAt(6)).isNotNull();
  }

  @Test
  void a_power_loss_at_any_step_of_an_erasure_loses_no_live_record() throws IOException {
    long seed = Seeds.ofThisRun();
    Random random = new Random(seed);
    appendUpTo(40);
    replica.saveSnapshot();
    replica.write(new LogEvent.LogStartAdvanced(35));
    List<SimulatedDisk> crashes = new ArrayList<>();
    replica.disk.injectFaults(
        (operation, path) -> {
          if (operation != SimulatedDisk.Op.READ && operation != SimulatedDisk.Op.STAT) {
            crashes.add(replica.disk.afterPowerLoss(random::nextInt));
            crashes.add(replica.disk.copy());
          }
        });

    erase(replica);

    assertThat(crashes).hasSizeGreaterThan(20);
    for (SimulatedDisk disk : crashes) {
      RepairableReplica restarted = new RepairableReplica(disk);
      restarted.recover();
      erase(restarted);
      assertThat(offsetsInFiles(restarted))
          .as("seed %s", seed)
          .containsExactlyElementsOf(offsets(35, 40));
      assertThat(readableOffsets(restarted)).as("seed %s", seed).isEqualTo(offsets(35, 40));
    }
  }
}
