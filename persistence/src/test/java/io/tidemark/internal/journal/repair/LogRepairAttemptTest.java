package io.tidemark.internal.journal.repair;

import static io.tidemark.internal.journal.repair.MendedReplica.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.SimulatedDisk;
import io.tidemark.internal.journal.log.DamagedLogException;
import io.tidemark.internal.journal.log.LogCheckpoint;
import io.tidemark.internal.journal.segment.DamagedSegment;
import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replicas have the same batches in different events, between batches that they have truncated. */
class LogRepairAttemptTest {
  private static final RepairProgress FINISHED = new RepairProgress.Finished();

  private final long seed = Long.getLong("tidemark.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<RecordBatch> batches = new ArrayList<>();

  @BeforeEach
  void printSeed() {
    System.out.println("-Dtidemark.seed=" + seed);
  }

  private void produce(int count, int bytes, int epochs) {
    batches.clear();
    for (int i = 0; i < count; i++) {
      batches.add(
          MendedReplica.batch(2L * i, 2 * (i * epochs / count) + 1, 1 + random.nextInt(bytes)));
    }
  }

  private MendedReplica replica(boolean truncates) throws IOException {
    return fill(new MendedReplica(new SimulatedDisk()), truncates);
  }

  private MendedReplica fill(MendedReplica replica, boolean truncates) throws IOException {
    for (int i = 0; i < batches.size(); ) {
      int until = Math.min(batches.size(), i + 1 + random.nextInt(4));
      replica.append(batches.subList(i, until));
      i = until;
      long end = replica.state.endOffset();
      if (truncates && random.nextInt(15) == 0) {
        replica.append(List.of(MendedReplica.batch(end, replica.state.lastEpoch() + 1, /* bytes= */ 500)));
        replica.write(new LogEvent.LogTruncated(end));
      } else if (truncates && random.nextInt(4) == 0) {
        replica.write(new LogEvent.HighWatermarkCheckpointed(end));
      }
    }

    return replica;
  }

  private void damage(MendedReplica replica) throws IOException {
    List<Path> segments = replica.segments();
    Path file = segments.get(random.nextInt(segments.size()));
    switch (random.nextInt(4)) {
      case 0 -> Files.delete(file);
      case 1 -> {
        try (FileChannel channel = DurableFiles.openOrCreate(file)) {
          channel.truncate(random.nextLong(channel.size() + 1));
        }
      }
      default -> replica.flip(file, random.nextLong(Files.size(file) + 1));
    }
  }

  @RepeatedTest(8)
  void random_damage_in_an_open_log_is_repaired_from_another_replica() throws IOException {
    produce(250, /* maxBytes= */ 20_000, /* epochs= */ 4);
    MendedReplica replica = replica(/* truncates= */ true);
    replica.write(new LogEvent.LogStartAdvanced(random.nextInt(100)));
    BatchReader reader = new BatchReader(replica.logs, ID);
    replica.assertHas(batches, reader);
    for (int i = 0; i < 4; i++) {
      damage(replica);
    }

    assertEquals(FINISHED, replica.mendFrom(replica(/* truncates= */ true)));

    batches.add(MendedReplica.batch(/* offset= */ 500, /* epoch= */ 9, /* bytes= */ 10));
    replica.append(batches.subList(250, 251));
    replica.assertHas(batches.subList(235, 251), reader);
    replica.assertWhole(batches);
    MendedReplica restarted = new MendedReplica(replica.disk.copy());
    restarted.recover();
    restarted.assertWhole(batches);
  }

  @RepeatedTest(8)
  void a_log_damaged_while_its_node_was_stopped_is_repaired_from_another_replica()
      throws IOException {
    produce(150, /* maxBytes= */ 20_000, /* epochs= */ 4);
    MendedReplica stopped = replica(/* truncates= */ true);
    stopped.saveSnapshot();
    for (int i = 0; i < 4; i++) {
      damage(stopped);
    }
    if (random.nextBoolean()) {
      stopped.flip(stopped.logs.folder(ID).resolve(LogCheckpoint.FILE), 9);
    }
    MendedReplica replica = new MendedReplica(stopped.disk.copy());

    assertEquals(FINISHED, replica.mendFrom(replica(/* truncates= */ true)));

    replica.recover();
    replica.assertWhole(batches);
  }

  @ParameterizedTest
  @CsvSource({"1, 5", "5, 1"})
  void a_block_that_a_misdirected_write_has_overwritten_is_repaired(
      int sourceBlock, int targetBlock) throws IOException {
    int blockBytes = 4096;
    produce(600, /* maxBytes= */ 200, /* epochs= */ 1);
    MendedReplica replica = replica(/* truncates= */ false);
    List<Path> segments = replica.segments();
    try (FileChannel channel = DurableFiles.openOrCreate(segments.get(segments.size() - 2))) {
      assertThat(channel.size()).isGreaterThan(6L * blockBytes);
      ByteBuffer block = ByteBuffer.allocate(blockBytes);
      DurableFiles.readFully(channel, block, (long) sourceBlock * blockBytes);
      DurableFiles.writeFully(channel, block.flip(), (long) targetBlock * blockBytes);
    }

    assertEquals(FINISHED, replica.mendFrom(replica(/* truncates= */ false)));

    replica.assertWhole(batches);
  }

  @Test
  void a_reader_that_continues_in_a_repaired_segment_misses_no_batch() throws IOException {
    produce(40, /* maxBytes= */ 10, /* epochs= */ 1);
    MendedReplica replica = new MendedReplica(new SimulatedDisk());
    for (int i = 0; i < 10; i++) {
      replica.append(batches.subList(i, i + 1));
    }
    replica.append(batches.subList(10, 40));
    BatchReader reader = new BatchReader(replica.logs, ID);
    replica.assertHas(batches.subList(0, 9), reader);
    Files.delete(replica.segments().get(0));

    assertEquals(FINISHED, replica.mendFrom(replica(/* truncates= */ false)));

    replica.assertHas(batches.subList(9, 10), reader);
  }

  @Test
  void two_damaged_replicas_without_snapshots_repair_each_other_after_a_crash() throws IOException {
    produce(100, /* maxBytes= */ 1_000, /* epochs= */ 1);
    MendedReplica one = replica(/* truncates= */ false);
    MendedReplica other = replica(/* truncates= */ false);
    Files.delete(one.segments().get(0));
    other.flip(other.segments().get(3), 500);
    one = new MendedReplica(one.disk.copy());
    other = new MendedReplica(other.disk.copy());
    assertThrows(DamagedLogException.class, one::recover);
    assertThrows(DamagedLogException.class, other::recover);

    assertEquals(FINISHED, one.mendFrom(other));
    assertEquals(FINISHED, other.mendFrom(one));

    for (MendedReplica replica : List.of(one, other)) {
      replica.recover();
      replica.assertWhole(batches);
    }
  }

  @Test
  void repair_is_reported_as_impossible_if_the_lost_events_may_include_a_truncation()
      throws IOException {
    produce(100, /* maxBytes= */ 1_000, /* epochs= */ 100);
    MendedReplica crashed = replica(/* truncates= */ false);
    Files.delete(crashed.segments().get(2));

    RepairProgress result = new MendedReplica(crashed.disk.copy()).mendFrom(replica(/* truncates= */ false));

    assertInstanceOf(RepairProgress.Impossible.class, result);
  }

  @Test
  void a_quarantined_log_supplies_records_until_its_replacement_has_them(@TempDir Path directory)
      throws IOException {
    produce(100, /* maxBytes= */ 1_000, /* epochs= */ 2);
    MendedReplica source = fill(new MendedReplica(directory), false);
    source.quarantine.take(source.logs.log(ID));
    source.state = LogState.EMPTY;
    source.append(batches.subList(0, 50));
    source.write(new LogEvent.HighWatermarkCheckpointed(100));
    Path old = source.quarantine.journalsOf(ID).get(0);
    int files = DamagedSegment.filesIn(old).size();
    source.mender.trimQuarantined(ID);
    assertThat(DamagedSegment.filesIn(old).size()).isLessThan(files);
    MendedReplica replica = replica(/* truncates= */ true);
    for (Path file : replica.segments()) {
      Files.delete(file);
    }

    assertEquals(FINISHED, replica.mendFrom(source));

    replica.assertWhole(batches);
  }

  @Test
  void a_record_damaged_on_all_replicas_does_not_prevent_the_repair_of_other_segments()
      throws IOException {
    produce(100, /* maxBytes= */ 1_000, /* epochs= */ 1);
    MendedReplica replica = replica(/* truncates= */ false);
    MendedReplica source = replica(/* truncates= */ false);
    List<Path> before = replica.segments();
    replica.flip(before.get(0), 100);
    source.flip(source.segments().get(0), 100);
    replica.flip(before.get(3), 100);

    assertEquals(FINISHED, replica.mendFrom(source));

    assertEquals(before.subList(0, 3), replica.segments().subList(0, 3));
    assertFalse(replica.segments().contains(before.get(3)));
  }

  @Test
  void a_segment_with_a_read_error_is_treated_as_damaged_and_repaired() throws IOException {
    produce(100, /* maxBytes= */ 1_000, /* epochs= */ 2);
    MendedReplica replica = replica(/* truncates= */ true);
    Path bad = replica.segments().get(2);
    replica.disk.faults(
        (op, path) -> {
          if (op == SimulatedDisk.Op.READ && path.equals(bad)) {
            throw new IOException("Input/output error");
          }
        });
    assertTrue(LogDamage.isIn(assertThrows(IOException.class, () -> replica.assertWhole(batches))));

    assertEquals(FINISHED, replica.mendFrom(replica(/* truncates= */ true)));

    replica.assertWhole(batches);
  }

  @Test
  @Tag("long")
  void a_power_loss_at_any_step_of_a_repair_loses_nothing() throws IOException {
    produce(40, /* maxBytes= */ 500, /* epochs= */ 2);
    MendedReplica replica = replica(/* truncates= */ true);
    MendedReplica source = replica(/* truncates= */ true);
    replica.saveSnapshot();
    List<Path> segments = replica.segments();
    replica.flip(segments.get(segments.size() - 1), 100);
    replica.flip(segments.get(0), 100);
    List<SimulatedDisk> crashes = new ArrayList<>();
    replica.disk.faults(
        (op, path) -> {
          if (op != SimulatedDisk.Op.READ
              && op != SimulatedDisk.Op.LOOK
              && op != SimulatedDisk.Op.OPEN) {
            crashes.add(replica.disk.afterPowerLoss(random::nextInt));
            crashes.add(replica.disk.copy());
          }
        });
    List<Long> readable = readableIn(replica);

    assertEquals(FINISHED, replica.mendFrom(source));

    assertThat(crashes.size()).isGreaterThan(20);
    for (SimulatedDisk disk : crashes) {
      MendedReplica restarted = new MendedReplica(disk);
      restarted.recover();
      assertTrue(readableIn(restarted).containsAll(readable));
      assertEquals(FINISHED, restarted.mendFrom(source));
      restarted.assertWhole(batches);
    }
  }

  private List<Long> readableIn(MendedReplica replica) throws IOException {
    List<Long> found = new ArrayList<>();
    for (RecordBatch batch : batches) {
      MissingRange range =
          new MissingRange(batch.baseOffset(), batch.nextOffset(), batch.leaderEpoch());
      if (replica.mender.supply(ID, range, 1).length > 0) {
        found.add(batch.baseOffset());
      }
    }
    return found;
  }

  @Test
  void after_a_disk_error_at_any_step_of_a_repair_the_next_attempt_succeeds() throws IOException {
    produce(30, /* maxBytes= */ 500, /* epochs= */ 2);
    MendedReplica damaged = replica(/* truncates= */ true);
    MendedReplica source = replica(/* truncates= */ true);
    damaged.saveSnapshot();
    damaged.flip(damaged.segments().get(1), 100);
    int[] left = {-1};
    for (int failing = 0; left[0] < 0; failing++) {
      MendedReplica replica = new MendedReplica(damaged.disk.copy());
      replica.recover();
      left[0] = failing;
      replica.disk.faults(
          (op, path) -> {
            if (left[0]-- == 0) {
              throw new IOException("Input/output error");
            }
          });
      replica.mendFrom(source);
      replica.disk.well();

      assertEquals(FINISHED, replica.mendFrom(source), "operation " + failing);

      replica.recover();
      replica.assertWhole(batches);
    }
  }
}
