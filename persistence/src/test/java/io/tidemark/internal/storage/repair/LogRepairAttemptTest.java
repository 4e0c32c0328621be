package io.tidemark.internal.storage.repair;

import static io.tidemark.internal.storage.repair.RepairableReplica.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.jvm.Seeds;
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

  private final long seed = Seeds.fromProperty("tidemark.seed");
  private final Random random = new Random(seed);
  private final List<RecordBatch> batches = new ArrayList<>();

  @BeforeEach
  void printSeed() {
    System.out.println("-Dtidemark.seed=" + seed);
  }

  private void produceBatches(int count, int maxBytes, int epochs) {
    batches.clear();
    for (int i = 0; i < count; i++) {
      batches.add(
          RepairableReplica.batch(
              2L * i, 2 * (i * epochs / count) + 1, 1 + random.nextInt(maxBytes)));
    }
  }

  private RepairableReplica replica(boolean truncates) throws IOException {
    return fill(new RepairableReplica(new SimulatedDisk()), truncates);
  }

  private RepairableReplica fill(RepairableReplica replica, boolean truncates) throws IOException {
    for (int i = 0; i < batches.size(); ) {
      int until = Math.min(batches.size(), i + 1 + random.nextInt(4));
      replica.append(batches.subList(i, until));
      i = until;
      long end = replica.state.endOffset();
      if (truncates && random.nextInt(15) == 0) {
        replica.append(
            List.of(RepairableReplica.batch(end, replica.state.lastEpoch() + 1, /* bytes= */ 500)));
        replica.write(new LogEvent.LogTruncated(end));
      } else if (truncates && random.nextInt(4) == 0) {
        replica.write(new LogEvent.HighWatermarkCheckpointed(end));
      }
    }

    return replica;
  }

  private void damage(RepairableReplica replica) throws IOException {
    List<Path> segments = replica.segments();
    Path file = segments.get(random.nextInt(segments.size()));
    switch (random.nextInt(4)) {
      case 0 -> Files.delete(file);
      case 1 -> {
        try (FileChannel channel = DurableFiles.openOrCreate(file)) {
          channel.truncate(random.nextLong(channel.size() + 1));
        }
      }
      default -> replica.flipBit(file, random.nextLong(Files.size(file) + 1));
    }
  }

  @RepeatedTest(8)
  void random_damage_in_an_open_log_is_repaired_from_another_replica() throws IOException {
    produceBatches(250, /* maxBytes= */ 20_000, /* epochs= */ 4);
    RepairableReplica replica = replica(/* truncates= */ true);
    replica.write(new LogEvent.LogStartAdvanced(random.nextInt(100)));
    BatchReader reader = new BatchReader(replica.logs, ID);
    replica.assertReadable(batches, reader);
    for (int i = 0; i < 4; i++) {
      damage(replica);
    }

    assertEquals(FINISHED, replica.repairFrom(replica(/* truncates= */ true)));

    batches.add(RepairableReplica.batch(/* offset= */ 500, /* epoch= */ 9, /* bytes= */ 10));
    replica.append(batches.subList(250, 251));
    replica.assertReadable(batches.subList(235, 251), reader);
    replica.assertIntact(batches);
    RepairableReplica restarted = new RepairableReplica(replica.disk.copy());
    restarted.recover();
    restarted.assertIntact(batches);
  }

  @RepeatedTest(8)
  void a_log_damaged_while_its_node_was_stopped_is_repaired_from_another_replica()
      throws IOException {
    produceBatches(150, /* maxBytes= */ 20_000, /* epochs= */ 4);
    RepairableReplica stopped = replica(/* truncates= */ true);
    stopped.saveSnapshot();
    for (int i = 0; i < 4; i++) {
      damage(stopped);
    }
    if (random.nextBoolean()) {
      stopped.flipBit(stopped.logs.folder(ID).resolve(LogCheckpoint.FILE), 9);
    }
    RepairableReplica replica = new RepairableReplica(stopped.disk.copy());

    assertEquals(FINISHED, replica.repairFrom(replica(/* truncates= */ true)));

    replica.recover();
    replica.assertIntact(batches);
  }

  @ParameterizedTest
  @CsvSource({"1, 5", "5, 1"})
  void a_block_that_a_misdirected_write_has_overwritten_is_repaired(
      int sourceBlock, int targetBlock) throws IOException {
    int blockBytes = 4096;
    produceBatches(600, /* maxBytes= */ 200, /* epochs= */ 1);
    RepairableReplica replica = replica(/* truncates= */ false);
    List<Path> segments = replica.segments();
    try (FileChannel channel = DurableFiles.openOrCreate(segments.get(segments.size() - 2))) {
      assertThat(channel.size()).isGreaterThan(6L * blockBytes);
      ByteBuffer block = ByteBuffer.allocate(blockBytes);
      DurableFiles.readFully(channel, block, (long) sourceBlock * blockBytes);
      DurableFiles.writeFully(channel, block.flip(), (long) targetBlock * blockBytes);
    }

    assertEquals(FINISHED, replica.repairFrom(replica(/* truncates= */ false)));

    replica.assertIntact(batches);
  }

  @Test
  void a_reader_that_continues_in_a_repaired_segment_misses_no_batch() throws IOException {
    produceBatches(40, /* maxBytes= */ 10, /* epochs= */ 1);
    RepairableReplica replica = new RepairableReplica(new SimulatedDisk());
    for (int i = 0; i < 10; i++) {
      replica.append(batches.subList(i, i + 1));
    }
    replica.append(batches.subList(10, 40));
    BatchReader reader = new BatchReader(replica.logs, ID);
    replica.assertReadable(batches.subList(0, 9), reader);
    Files.delete(replica.segments().get(0));

    assertEquals(FINISHED, replica.repairFrom(replica(/* truncates= */ false)));

    replica.assertReadable(batches.subList(9, 10), reader);
  }

  @Test
  void two_damaged_replicas_without_snapshots_repair_each_other_after_a_crash() throws IOException {
    produceBatches(100, /* maxBytes= */ 1_000, /* epochs= */ 1);
    RepairableReplica one = replica(/* truncates= */ false);
    RepairableReplica other = replica(/* truncates= */ false);
    Files.delete(one.segments().get(0));
    other.flipBit(other.segments().get(3), 500);
    one = new RepairableReplica(one.disk.copy());
    other = new RepairableReplica(other.disk.copy());
    assertThrows(DamagedLogException.class, one::recover);
    assertThrows(DamagedLogException.class, other::recover);

    assertEquals(FINISHED, one.repairFrom(other));
    assertEquals(FINISHED, other.repairFrom(one));

    for (RepairableReplica replica : List.of(one, other)) {
      replica.recover();
      replica.assertIntact(batches);
    }
  }

  @Test
  void repair_is_reported_as_impossible_if_the_lost_events_may_include_a_truncation()
      throws IOException {
    produceBatches(100, /* maxBytes= */ 1_000, /* epochs= */ 100);
    RepairableReplica crashed = replica(/* truncates= */ false);
    Files.delete(crashed.segments().get(2));

    RepairProgress result =
        new RepairableReplica(crashed.disk.copy()).repairFrom(replica(/* truncates= */ false));

    assertInstanceOf(RepairProgress.Impossible.class, result);
  }

  @Test
  void a_quarantined_log_supplies_records_until_its_replacement_has_them(@TempDir Path directory)
      throws IOException {
    produceBatches(100, /* maxBytes= */ 1_000, /* epochs= */ 2);
    RepairableReplica source = fill(new RepairableReplica(directory), false);
    source.quarantine.quarantine(source.logs.log(ID));
    source.state = LogState.EMPTY;
    source.append(batches.subList(0, 50));
    source.write(new LogEvent.HighWatermarkCheckpointed(100));
    Path old = source.quarantine.listCopies(ID).get(0);
    int files = DamagedSegment.listFiles(old).size();
    source.repairer.trimQuarantined(ID);
    assertThat(DamagedSegment.listFiles(old).size()).isLessThan(files);
    RepairableReplica replica = replica(/* truncates= */ true);
    for (Path file : replica.segments()) {
      Files.delete(file);
    }

    assertEquals(FINISHED, replica.repairFrom(source));

    replica.assertIntact(batches);
  }

  @Test
  void a_record_damaged_on_all_replicas_does_not_prevent_the_repair_of_other_segments()
      throws IOException {
    produceBatches(100, /* maxBytes= */ 1_000, /* epochs= */ 1);
    RepairableReplica replica = replica(/* truncates= */ false);
    RepairableReplica source = replica(/* truncates= */ false);
    List<Path> before = replica.segments();
    replica.flipBit(before.get(0), 100);
    source.flipBit(source.segments().get(0), 100);
    replica.flipBit(before.get(3), 100);

    assertEquals(FINISHED, replica.repairFrom(source));

    assertEquals(before.subList(0, 3), replica.segments().subList(0, 3));
    assertFalse(replica.segments().contains(before.get(3)));
  }

  @Test
  void a_segment_with_a_read_error_is_treated_as_damaged_and_repaired() throws IOException {
    produceBatches(100, /* maxBytes= */ 1_000, /* epochs= */ 2);
    RepairableReplica replica = replica(/* truncates= */ true);
    Path bad = replica.segments().get(2);
    replica.disk.injectFaults(
        (op, path) -> {
          if (op == SimulatedDisk.Op.READ && path.equals(bad)) {
            throw new IOException("Input/output error");
          }
        });
    assertTrue(
        LogDamage.isCauseOf(assertThrows(IOException.class, () -> replica.assertIntact(batches))));

    assertEquals(FINISHED, replica.repairFrom(replica(/* truncates= */ true)));

    replica.assertIntact(batches);
  }

  @Test
  @Tag("long")
  void a_power_loss_at_any_step_of_a_repair_loses_nothing() throws IOException {
    produceBatches(40, /* maxBytes= */ 500, /* epochs= */ 2);
    RepairableReplica replica = replica(/* truncates= */ true);
    RepairableReplica source = replica(/* truncates= */ true);
    replica.saveSnapshot();
    List<Path> segments = replica.segments();
    replica.flipBit(segments.get(segments.size() - 1), 100);
    replica.flipBit(segments.get(0), 100);
    List<SimulatedDisk> crashes = new ArrayList<>();
    replica.disk.injectFaults(
        (op, path) -> {
          if (op != SimulatedDisk.Op.READ
              && op != SimulatedDisk.Op.STAT
              && op != SimulatedDisk.Op.OPEN) {
            crashes.add(replica.disk.afterPowerLoss(random::nextInt));
            crashes.add(replica.disk.copy());
          }
        });
    List<Long> readable = readableIn(replica);

    assertEquals(FINISHED, replica.repairFrom(source));

    assertThat(crashes.size()).isGreaterThan(20);
    for (SimulatedDisk disk : crashes) {
      RepairableReplica restarted = new RepairableReplica(disk);
      restarted.recover();
      assertTrue(readableIn(restarted).containsAll(readable));
      assertEquals(FINISHED, restarted.repairFrom(source));
      restarted.assertIntact(batches);
    }
  }

  private List<Long> readableIn(RepairableReplica replica) throws IOException {
    List<Long> found = new ArrayList<>();
    for (RecordBatch batch : batches) {
      MissingRange range =
          new MissingRange(batch.baseOffset(), batch.nextOffset(), batch.leaderEpoch());
      if (replica.repairer.readBatches(ID, range, 1).length > 0) {
        found.add(batch.baseOffset());
      }
    }
    return found;
  }

  @Test
  void after_a_disk_error_at_any_step_of_a_repair_the_next_attempt_succeeds() throws IOException {
    produceBatches(30, /* maxBytes= */ 500, /* epochs= */ 2);
    RepairableReplica damaged = replica(/* truncates= */ true);
    RepairableReplica source = replica(/* truncates= */ true);
    damaged.saveSnapshot();
    damaged.flipBit(damaged.segments().get(1), 100);
    int[] left = {-1};
    for (int failing = 0; left[0] < 0; failing++) {
      RepairableReplica replica = new RepairableReplica(damaged.disk.copy());
      replica.recover();
      left[0] = failing;
      replica.disk.injectFaults(
          (op, path) -> {
            if (left[0]-- == 0) {
              throw new IOException("Input/output error");
            }
          });
      replica.repairFrom(source);
      replica.disk.clearFaults();

      assertEquals(FINISHED, replica.repairFrom(source), "operation " + failing);

      replica.recover();
      replica.assertIntact(batches);
    }
  }
}
