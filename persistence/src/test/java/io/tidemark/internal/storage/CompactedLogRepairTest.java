package io.tidemark.internal.storage;

import static io.tidemark.internal.storage.repair.RepairableReplica.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.repair.RepairableReplica;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repairs compacted logs. Replicas compact at different offsets, so their compacted batches differ.
 */
class CompactedLogRepairTest {
  private static final RepairProgress FINISHED = new RepairProgress.Finished();
  private static final int BATCHES = 120;
  private static final int RECORDS = 3;

  private final long seed = Seeds.fromProperty("tidemark.seed");
  private final Random random = new Random(seed);
  private final List<RecordBatch> batches = new ArrayList<>();

  /** The offset of each key's last value. */
  private final Map<Integer, Long> table = new HashMap<>();

  @BeforeEach
  void produce() {
    System.out.println("-Dtidemark.seed=" + seed);
    for (int i = 0; i < BATCHES; i++) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 512);
      for (int n = 0; n < RECORDS; n++) {
        ByteBuffer key = ByteBuffer.allocate(4).putInt(0, random.nextInt(200));
        builder.append(0, key, random.nextInt(5) == 0 ? null : ByteBuffer.allocate(99), List.of());
      }
      batches.add(RecordBatch.at(builder.build((long) i * RECORDS, i / 25), 0));
    }
    batches.forEach(batch -> apply(batch, table));
  }

  private static void apply(RecordBatch batch, Map<Integer, Long> to) {
    for (var record : batch.records()) {
      int key = record.key().getInt(record.key().position());
      to.compute(key, (same, old) -> record.value() == null ? null : (Long) record.offset());
    }
  }

  /** A pass begins after each of these numbers of batches, and appends go on beside it. */
  private RepairableReplica fill(RepairableReplica replica, int... passes) throws IOException {
    int next = 0;
    for (int begin : passes) {
      for (; next < begin; next++) {
        replica.append(batches.subList(next, next + 1));
      }
      long end = replica.state.endOffset();
      replica.write(new LogEvent.HighWatermarkCheckpointed(end));
      replica.write(new LogEvent.CompactionStarted(false));
      LogState log = replica.state;
      var retained =
          new CompactionPassPlan.Retained(
              /* fromOffset= */ Long.MAX_VALUE,
              /* afterTimestamp= */ Long.MAX_VALUE,
              /* keepsAllTombstones= */ false,
              /* isInternalTopic= */ false);
      var sizes =
          new CompactionSizes(
              /* keyMapBytes= */ 1 << 16,
              /* replacedRecordsBytes= */ 1 << 16,
              /* readBytes= */ 2_000,
              /* eventBytes= */ 1_500,
              /* batchBytes= */ random.nextInt(300, 900));
      LogCompactor compactor =
          new LogCompactor(
              new CompactionPassPlan(log, end, end, retained, new UUID(1, 2), false), sizes);
      while (replica.state.compaction().runningPass() != null) {
        if (compactor.step((from, until, bytes) -> read(replica, log, from, until), 1)
            instanceof CompactionStepResult.Swept swept) {
          replica.write(swept.event());
          if (next < begin + 5 && random.nextBoolean()) {
            replica.append(batches.subList(next, ++next));
          }
        }
      }
    }
    replica.append(batches.subList(next, BATCHES));
    replica.saveSnapshot();
    return replica;
  }

  private RepairableReplica compactedAfter(int... passes) throws IOException {
    return fill(new RepairableReplica(new SimulatedDisk()), passes);
  }

  private RepairableReplica uncompacted() throws IOException {
    return compactedAfter();
  }

  private static ByteBuffer read(RepairableReplica replica, LogState log, long from, long until) {
    try {
      return new BatchReader(replica.logs, ID).read(log, from, until, 2_000);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertHasTheTable(RepairableReplica replica) throws IOException {
    Map<Integer, Long> found = new HashMap<>();
    for (long next = 0; next < BATCHES * RECORDS; ) {
      List<RecordBatch> read = RecordBatches.parse(read(replica, replica.state, next, 1_000));
      assertFalse(read.isEmpty(), "offset " + next);
      for (RecordBatch batch : read) {
        assertEquals(next, batch.baseOffset());
        assertEquals(batch.lastOffset() / RECORDS / 25, batch.leaderEpoch());
        assertTrue(batch.checksumMatches());
        apply(batch, found);
        next = batch.nextOffset();
      }
    }
    assertEquals(table, found);
    replica.assertIntact(List.of());
  }

  private static void deleteAllSegments(RepairableReplica replica) throws IOException {
    for (Path segment : replica.segments()) {
      Files.delete(segment);
    }
  }

  @Test
  void damage_in_any_event_of_a_compacted_log_is_repaired_without_stopping_the_replica()
      throws IOException {
    RepairableReplica whole = compactedAfter(60);
    RepairableReplica sibling = compactedAfter(60);
    RepairableReplica original = uncompacted();
    for (Path segment : whole.segments()) {
      for (int position : SegmentLogFixture.entryPositions(segment)) {
        RepairableReplica replica = new RepairableReplica(whole.disk.copy());
        replica.recover();
        replica.flipBit(replica.disk.path(segment.toString()), position + 20);

        assertEquals(FINISHED, replica.repairFrom(original, sibling));

        assertHasTheTable(replica);
      }
    }
  }

  @Test
  void rebuilt_compaction_events_are_dated_by_the_agreed_time_instead_of_the_local_clock()
      throws IOException {
    RepairableReplica replica = compactedAfter(60);
    deleteAllSegments(replica);

    assertEquals(FINISHED, replica.repairFrom(uncompacted(), compactedAfter(60)));

    List<Long> times = new ArrayList<>();
    replica.logs.read(
        ID,
        replica.state.compaction().passStartSequenceNr(),
        (sequenceNr, payload) -> {
          if (LogEventCodec.decode(payload) instanceof LogEvent.BatchesCompacted event) {
            times.add(event.writtenAtMs());
          }
          return true;
        });
    assertThat(times).containsOnly(RepairableReplica.AGREED_TIME_MS);
  }

  @RepeatedTest(8)
  void
      repair_from_a_further_compacted_replica_requires_a_stop_and_adopts_that_replicas_compaction_state()
          throws IOException {
    RepairableReplica replica = compactedAfter(60);
    RepairableReplica later = compactedAfter(40, 100);
    deleteAllSegments(replica);
    assertEquals(new RepairProgress.NeedsStop(), replica.repairFrom(later, uncompacted()));
    replica.isStopped = true;

    assertEquals(FINISHED, replica.repairFrom(later, uncompacted()));

    RepairableReplica restarted = new RepairableReplica(replica.disk.copy());
    restarted.recover();
    assertEquals(replica.state, restarted.state);
    assertHasTheTable(restarted);
    assertEquals(100 * RECORDS, restarted.state.compaction().highWatermark());
    assertThat(restarted.state.compaction().range().tombstonesRemovedBelow()).isGreaterThan(0);
  }

  @Test
  void repair_rejects_a_less_compacted_source_that_would_resurrect_deleted_keys()
      throws IOException {
    RepairableReplica replica = compactedAfter(90, 100);
    deleteAllSegments(replica);
    replica.isStopped = true;
    RepairableReplica earlier = compactedAfter(60);

    assertInstanceOf(RepairProgress.Impossible.class, replica.repairFrom(earlier, uncompacted()));

    assertEquals(FINISHED, replica.repairFrom(earlier, compactedAfter(100), uncompacted()));
    assertHasTheTable(replica);
  }

  @Test
  void repair_rejects_a_source_that_was_compacted_with_diverged_records() throws IOException {
    RepairableReplica replica = compactedAfter(60);
    RepairableReplica original = uncompacted();
    for (int i = 80; i < BATCHES; i++) {
      batches.set(
          i,
          RepairableReplica.batch(80L * RECORDS + 2L * (i - 80), /* epoch= */ 9, /* bytes= */ 10));
    }
    deleteAllSegments(replica);
    replica.isStopped = true;

    assertInstanceOf(
        RepairProgress.Impossible.class, replica.repairFrom(compactedAfter(100), original));
  }

  @Test
  void a_quarantined_log_supplies_its_compacted_batches_for_the_repair_of_another_replica(
      @TempDir Path directory) throws IOException {
    RepairableReplica source = fill(new RepairableReplica(directory), 60);
    source.quarantine.quarantine(source.logs.log(ID));
    source.state = LogState.EMPTY;
    RepairableReplica replica = compactedAfter(60);
    deleteAllSegments(replica);

    assertEquals(FINISHED, replica.repairFrom(source));

    assertHasTheTable(replica);
  }
}
