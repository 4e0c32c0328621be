package io.tidemark.internal.journal;

import static io.tidemark.internal.journal.repair.MendedReplica.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.internal.journal.files.SimulatedDisk;
import io.tidemark.internal.journal.log.LogFixture;
import io.tidemark.internal.journal.repair.MendedReplica;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.log.compaction.CleanerSizes;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.LogCleaner;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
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
class CompactedMendingTest {
  private static final RepairProgress FINISHED = new RepairProgress.Finished();
  private static final int BATCHES = 120;
  private static final int RECORDS = 3;

  private final long seed = Long.getLong("tidemark.seed", System.nanoTime());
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
  private MendedReplica fill(MendedReplica replica, int... passes) throws IOException {
    int next = 0;
    for (int begin : passes) {
      for (; next < begin; next++) {
        replica.append(batches.subList(next, next + 1));
      }
      long end = replica.state.endOffset();
      replica.write(new LogEvent.HighWatermarkCheckpointed(end));
      replica.write(new LogEvent.CleaningStarted(false));
      LogState log = replica.state;
      var retained = new CompactionPassPlan.Retained(/* fromOffset= */ Long.MAX_VALUE, /* afterTimestamp= */ Long.MAX_VALUE, /* keepsAllTombstones= */ false, /* isInternalTopic= */ false);
      var sizes = new CleanerSizes(/* keyMapBytes= */ 1 << 16, /* replacedRecordsBytes= */ 1 << 16, /* readBytes= */ 2_000, /* eventBytes= */ 1_500, /* batchBytes= */ random.nextInt(300, 900));
      LogCleaner cleaner =
          new LogCleaner(
              new CompactionPassPlan(log, end, end, retained, new UUID(1, 2), false), sizes);
      while (replica.state.cleaning().running() != null) {
        if (cleaner.step((from, until, bytes) -> read(replica, log, from, until), 1)
            instanceof CleanerProgress.Swept swept) {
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

  private MendedReplica cleanedAfter(int... passes) throws IOException {
    return fill(new MendedReplica(new SimulatedDisk()), passes);
  }

  private MendedReplica uncleaned() throws IOException {
    return cleanedAfter();
  }

  private static ByteBuffer read(MendedReplica replica, LogState log, long from, long until) {
    try {
      return new BatchReader(replica.logs, ID).read(log, from, until, 2_000);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertHasTheTable(MendedReplica replica) throws IOException {
    Map<Integer, Long> found = new HashMap<>();
    for (long next = 0; next < BATCHES * RECORDS; ) {
      List<RecordBatch> read = RecordBatches.list(read(replica, replica.state, next, 1_000));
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
    replica.assertWhole(List.of());
  }

  private static void deleteAllSegments(MendedReplica replica) throws IOException {
    for (Path segment : replica.segments()) {
      Files.delete(segment);
    }
  }

  @Test
  void damage_in_any_event_of_a_compacted_log_is_repaired_without_stopping_the_replica()
      throws IOException {
    MendedReplica whole = cleanedAfter(60);
    MendedReplica sibling = cleanedAfter(60);
    MendedReplica original = uncleaned();
    for (Path segment : whole.segments()) {
      for (int position : LogFixture.entryPositions(segment)) {
        MendedReplica replica = new MendedReplica(whole.disk.copy());
        replica.recover();
        replica.flip(replica.disk.path(segment.toString()), position + 20);

        assertEquals(FINISHED, replica.mendFrom(original, sibling));

        assertHasTheTable(replica);
      }
    }
  }

  @RepeatedTest(8)
  void
      repair_from_a_further_compacted_replica_requires_a_stop_and_adopts_that_replicas_compaction_state()
          throws IOException {
    MendedReplica replica = cleanedAfter(60);
    MendedReplica later = cleanedAfter(40, 100);
    deleteAllSegments(replica);
    assertEquals(new RepairProgress.NeedsStop(), replica.mendFrom(later, uncleaned()));
    replica.isStopped = true;

    assertEquals(FINISHED, replica.mendFrom(later, uncleaned()));

    MendedReplica restarted = new MendedReplica(replica.disk.copy());
    restarted.recover();
    assertEquals(replica.state, restarted.state);
    assertHasTheTable(restarted);
    assertEquals(100 * RECORDS, restarted.state.cleaning().highWatermark());
    assertThat(restarted.state.cleaning().range().tombstonesRemovedBelow()).isGreaterThan(0);
  }

  @Test
  void repair_rejects_a_less_compacted_source_that_would_resurrect_deleted_keys()
      throws IOException {
    MendedReplica replica = cleanedAfter(90, 100);
    deleteAllSegments(replica);
    replica.isStopped = true;
    MendedReplica earlier = cleanedAfter(60);

    assertInstanceOf(RepairProgress.Impossible.class, replica.mendFrom(earlier, uncleaned()));

    assertEquals(FINISHED, replica.mendFrom(earlier, cleanedAfter(100), uncleaned()));
    assertHasTheTable(replica);
  }

  @Test
  void repair_rejects_a_source_that_was_compacted_with_diverged_records() throws IOException {
    MendedReplica replica = cleanedAfter(60);
    MendedReplica original = uncleaned();
    for (int i = 80; i < BATCHES; i++) {
      batches.set(i, MendedReplica.batch(80L * RECORDS + 2L * (i - 80), /* epoch= */ 9, /* bytes= */ 10));
    }
    deleteAllSegments(replica);
    replica.isStopped = true;

    assertInstanceOf(
        RepairProgress.Impossible.class, replica.mendFrom(cleanedAfter(100), original));
  }

  @Test
  void a_quarantined_log_supplies_its_compacted_batches_for_the_repair_of_another_replica(
      @TempDir Path directory) throws IOException {
    MendedReplica source = fill(new MendedReplica(directory), 60);
    source.quarantine.take(source.logs.log(ID));
    source.state = LogState.EMPTY;
    MendedReplica replica = cleanedAfter(60);
    deleteAllSegments(replica);

    assertEquals(FINISHED, replica.mendFrom(source));

    assertHasTheTable(replica);
  }
}
