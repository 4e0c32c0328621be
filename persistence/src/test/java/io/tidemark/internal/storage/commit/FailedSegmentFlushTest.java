package io.tidemark.internal.storage.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * After a failed flush, the kernel still shows the affected bytes to readers, but never writes them
 * to the disk. These tests check that acknowledged entries survive a later power loss nevertheless.
 */
class FailedSegmentFlushTest {
  private static final int ENTRIES = 5;

  /** Large enough that the entries are in different rows of their segment's index. */
  private static final String PAYLOAD = "x".repeat(70_000);

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Path ahead = disk.path("/ahead");
  private final ManualExecutor background = new ManualExecutor();
  private final WriteAheadLog writeAheadLog =
      new WriteAheadLog(ahead.resolve("writer"), 1 << 20, background);
  private final SegmentLogFixture fixture;

  FailedSegmentFlushTest() throws IOException {
    fixture = new SegmentLogFixture(disk.path("/journal"), new SegmentSizes(1 << 20, 1 << 20));
  }

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @Test
  void recovery_writes_all_entries_again_that_were_acknowledged_without_a_flush()
      throws IOException {
    commitEntries(FlushPolicy.OS);
    failNextFlush();
    assertThrows(IOException.class, () -> fixture.log("a").flush());

    fixture.log("a").recover();

    assertEquals(ENTRIES, entriesAfterPowerLoss());
  }

  @Test
  void recovery_writes_the_entries_again_whose_copies_in_the_write_ahead_file_are_unreadable()
      throws IOException {
    commitEntries(FlushPolicy.EACH_COMMIT);
    failNextFlush();
    assertThrows(IOException.class, () -> fixture.log("a").flush());
    Path file = WriteAheadReader.listFiles(ahead).get(0);
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, SegmentHeader.SIZE, bytes.length, (byte) 0);
    Files.write(file, bytes);

    fixture.log("a").recover();

    assertEquals(ENTRIES, entriesAfterPowerLoss());
  }

  @Test
  void a_write_ahead_file_is_kept_until_a_log_whose_flush_failed_has_been_flushed()
      throws IOException {
    commitEntries(FlushPolicy.EACH_COMMIT);
    failNextFlush();

    writeAheadLog.retireActiveFile();
    background.runAll();

    assertEquals(ENTRIES, entriesAfterPowerLoss());
  }

  /** Writes to two logs in each group, so that a flushing policy uses the write-ahead file. */
  private void commitEntries(FlushPolicy policy) {
    var commit =
        new GroupCommit(
            fixture.logs(),
            new WriteBufferPool(0),
            policy,
            writeAheadLog,
            log -> {},
            StorageMetrics.NONE);
    for (int sequenceNr = 1; sequenceNr <= ENTRIES; sequenceNr++) {
      commit.commit(
          List.of(
              SegmentLogFixture.writeTask(List.of(fixture.entries("a", sequenceNr, PAYLOAD))),
              SegmentLogFixture.writeTask(List.of(fixture.entries("b", sequenceNr, "small")))));
    }
  }

  private void failNextFlush() {
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.FLUSH) {
            disk.clearFaults();
            throw new IOException("Input/output error");
          }
        });
  }

  /** Loses only what the kernel has given up, and keeps all other writes and deletions. */
  private int entriesAfterPowerLoss() throws IOException {
    SimulatedDisk restarted = disk.afterPowerLoss(options -> options - 1);
    WriteAheadReplay.replayAll(restarted.path("/ahead"), restarted.path("/journal"), () -> {});
    return new SegmentLogFixture(restarted.path("/journal")).read("a", 1).size();
  }
}
