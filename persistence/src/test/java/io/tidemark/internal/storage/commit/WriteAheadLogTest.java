package io.tidemark.internal.storage.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteAheadLogTest {
  private static final long FILE_BYTES = 1 << 20;

  @TempDir Path parent;
  private Path journal;
  private Path ahead;
  private SegmentLogFixture fixture;
  private WriteAheadLog writeAheadLog;
  private GroupCommit commit;
  private final ManualExecutor background = new ManualExecutor();

  @BeforeEach
  void open() throws IOException {
    openIn(parent);
  }

  private void openIn(Path root) throws IOException {
    journal = root.resolve("journal");
    ahead = root.resolve("ahead");
    fixture = new SegmentLogFixture(journal);
    writeAheadLog = new WriteAheadLog(ahead.resolve("writer"), FILE_BYTES, background);
    commit =
        new GroupCommit(
            fixture.logs(),
            new WriteBufferPool(0),
            FlushPolicy.EACH_COMMIT,
            writeAheadLog,
            log -> {},
            StorageMetrics.NONE);
  }

  private GroupCommit.Task task(String id, long sequenceNr, String payload) {
    return SegmentLogFixture.writeTask(List.of(fixture.entries(id, sequenceNr, payload)));
  }

  private void commit(GroupCommit.Task... tasks) {
    commit.commit(List.of(tasks));
    for (GroupCommit.Task task : tasks) {
      task.result().join();
    }
  }

  /** As a power loss may: the segments' unforced pages are zeros. */
  private void loseSegmentContents() throws IOException {
    for (String id : List.of("a", "b")) {
      for (Path segment : fixture.segments(id)) {
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, SegmentHeader.SIZE, bytes.length, (byte) 0);
        Files.write(segment, bytes);
      }
    }
  }

  private void restart() throws IOException {
    WriteAheadReplay.replayAll(ahead, journal, () -> {});
    fixture.restart();
  }

  private List<Path> writeAheadFiles() throws IOException {
    try (Stream<Path> all = Files.list(ahead.resolve("writer"))) {
      return all.toList();
    }
  }

  /** What the entries of log a tell of those before them. */
  private List<Long> durableWhenWritten(GroupCommit.Task... next) throws IOException {
    commit(next);
    List<Long> durable = new ArrayList<>();
    fixture.log("a").read(1, entry -> durable.add(entry.durableSequenceNr()));
    return durable;
  }

  @Test
  void a_group_commit_flushes_only_the_write_ahead_file_and_is_replayed_after_a_power_loss()
      throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    openIn(disk.path("/"));
    // The first group also has to flush the folders of the files that it creates.
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    List<Path> flushed = new ArrayList<>();
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.FLUSH || op == Op.FLUSH_DIRECTORY) {
            flushed.add(path);
          }
        });

    commit(task("a", 2, "a2"), task("b", 2, "b2"));

    assertEquals(List.of(writeAheadFiles().get(0)), flushed);

    SimulatedDisk onlyFlushedData = disk.afterPowerLoss(options -> 0);
    openIn(onlyFlushedData.path("/"));

    restart();

    assertEquals(List.of("1=a1", "2=a2"), fixture.read("a", 1));
    assertEquals(List.of("1=b1", "2=b2"), fixture.read("b", 1));
    assertEquals(List.of(), writeAheadFiles());
  }

  @Test
  void a_group_commit_of_a_single_log_or_of_large_writes_bypasses_the_write_ahead_file()
      throws IOException {
    commit(task("a", 1, "a1"));
    assertFalse(Files.exists(ahead));

    commit(task("a", 2, "x".repeat(150_000)), task("b", 1, "x".repeat(150_000)));

    assertFalse(Files.exists(ahead));
    assertEquals(2, fixture.log("a").flush());
  }

  @Test
  void a_single_write_soon_after_a_multi_log_group_commit_also_uses_the_write_ahead_file()
      throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    commit(task("a", 2, "a2"));
    loseSegmentContents();

    restart();

    assertEquals(List.of("1=a1", "2=a2"), fixture.read("a", 1));
  }

  @Test
  void the_write_ahead_file_is_bypassed_again_after_many_single_log_commits() throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    for (int i = 0; i < GroupCommit.STICKY_WRITE_AHEAD_GROUPS; i++) {
      commit(task("a", 2 + i, "soon"));
    }

    commit(task("a", 2 + GroupCommit.STICKY_WRITE_AHEAD_GROUPS, "later"));

    String written = Files.readString(writeAheadFiles().get(0), StandardCharsets.ISO_8859_1);
    assertThat(written).doesNotContain("later");
  }

  @Test
  void replay_drops_a_torn_last_record_and_restores_the_records_before_it() throws IOException {
    commit(task("a", 1, "ax1"), task("b", 1, "bx1"));
    commit(task("a", 2, "ax2"), task("b", 2, "bx2"));
    Path file = writeAheadFiles().get(0);
    byte[] bytes = Files.readAllBytes(file);
    int cut = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("bx2");
    bytes[cut] = 0;
    Files.write(file, bytes);
    loseSegmentContents();

    restart();

    assertEquals(List.of("1=ax1", "2=ax2"), fixture.read("a", 1));
    assertEquals(List.of("1=bx1"), fixture.read("b", 1));
  }

  @Test
  void a_torn_record_in_the_last_group_is_dropped_with_its_logs_later_records_and_is_not_damage()
      throws IOException {
    commit(task("a", 1, "first of a"), task("b", 1, "first of b"));
    commit(task("a", 2, "torn record"), task("a", 3, "third of a"), task("b", 2, "second of b"));
    damageText(writeAheadFiles().get(0), "torn record");
    loseSegmentContents();

    WriteAheadReplay.replayAll(
        ahead, journal, () -> fail("a torn record was reported as data loss"));
    fixture.restart();

    assertEquals(1, fixture.log("a").recover());
    assertEquals(List.of("1=first of a"), fixture.read("a", 1));
    assertEquals(List.of("1=first of b", "2=second of b"), fixture.read("b", 1));
  }

  @Test
  void a_write_that_requests_erasure_deletes_all_write_ahead_files_without_losing_entries()
      throws IOException {
    int next = 1;
    for (boolean settled : List.of(true, false)) {
      for (int i = 0; i < 250; i++, next++) {
        commit(task("a", next, "secret".repeat(500)), task("b", next, "secret".repeat(500)));
      }
      if (settled) {
        background.runAll();
      }
      assertEquals(2, writeAheadFiles().size());
      String id = "erasing-" + settled;
      EncodedAtomicWrite erasing =
          new EncodedAtomicWrite(
              id, 1, 1, fixture.entries(id, 1, "").bytes(), EncodedAtomicWrite.Boundary.ALL_FILES);

      commit(SegmentLogFixture.writeTask(List.of(erasing)));
      background.runAll();

      assertEquals(List.of(), writeAheadFiles());
    }
    restart();
    assertEquals(500, fixture.read("a", 1).size());
  }

  @Test
  @Tag("long")
  void two_write_ahead_files_alternate_without_growing() throws IOException {
    List<String> expected = new ArrayList<>();
    String payload = "x".repeat(3_000);
    for (int i = 1; i <= 2_000; i++) {
      commit(task("a", i, payload), task("b", i, payload));
      background.runAll();
      expected.add(i + "=" + payload);
    }
    assertEquals(2, writeAheadFiles().size());
    for (Path file : writeAheadFiles()) {
      assertThat(Files.size(file)).as(file + " grows").isLessThan(2 * FILE_BYTES);
    }

    restart();

    assertEquals(expected, fixture.read("a", 1));
    assertEquals(expected, fixture.read("b", 1));
  }

  @Test
  void logs_are_flushed_individually_when_the_write_ahead_directory_cannot_be_created()
      throws IOException {
    Files.writeString(ahead, "not a directory");

    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    assertEquals(List.of(0L, 1L), durableWhenWritten(task("a", 2, "a2")));
    assertEquals(List.of("1=b1"), fixture.read("b", 1));
  }

  @Test
  void replay_does_not_restore_old_entries_into_a_log_that_was_reset_to_empty() throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    commit(task("a", 2, "a2"), task("b", 2, "b2"));
    fixture
        .log("a")
        .resetToEmpty(() -> Files.move(journal.resolve("a"), parent.resolve("quarantined")));

    writeAheadLog.retireActiveFile();
    background.runAll();

    commit(task("a", 1, "new"));
    restart();
    assertEquals(1, fixture.log("a").recover());
    assertEquals(List.of("1=new"), fixture.read("a", 1));
    assertEquals(2, fixture.log("b").recover());
  }

  private static void damageText(Path file, String text) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    SegmentLogFixture.damage(file, new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text));
  }

  @Test
  void a_damaged_write_ahead_record_fails_the_recovery_of_only_its_own_log() throws IOException {
    commit(task("a", 1, "ax1"), task("b", 1, "bx1"));
    commit(task("a", 2, "ax2"), task("b", 2, "bx2"));
    damageText(writeAheadFiles().get(0), "ax1");
    loseSegmentContents();

    restart();

    assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
    assertEquals(List.of("1=bx1", "2=bx2"), fixture.read("b", 1));
  }

  @Test
  void write_ahead_damage_does_not_affect_a_log_whose_segment_is_complete() throws IOException {
    commit(task("a", 1, "ax1"), task("b", 1, "bx1"));
    commit(task("a", 2, "ax2"), task("b", 2, "bx2"));
    damageText(writeAheadFiles().get(0), "ax1");

    restart();

    assertEquals(List.of("1=ax1", "2=ax2"), fixture.read("a", 1));
  }

  @Test
  void lost_write_ahead_records_of_an_unknown_log_are_reported() throws IOException {
    commit(task("a", 1, "ax1"), task("b", 1, "bx1"));
    commit(task("a", 2, "ax2"), task("b", 2, "bx2"));
    damageText(writeAheadFiles().get(0), "ax1");
    damageText(writeAheadFiles().get(0), "bx1");
    int[] reported = {0};

    WriteAheadReplay.replayAll(ahead, journal, () -> reported[0]++);

    assertEquals(1, reported[0]);
  }

  @Test
  void a_failed_log_recovers_lost_segment_data_from_the_write_ahead_file() throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    GroupCommit.Task wrong = task("a", 2, "a2");
    Path segment = fixture.segments("a").get(0);
    fixture.logs().fileHandles().close();
    Path movedAway = segment.resolveSibling("moved");
    Files.move(segment, movedAway);
    commit.commit(List.of(wrong));
    assertTrue(wrong.result().isCompletedExceptionally());
    Files.move(movedAway, segment);
    loseSegmentContents();

    assertEquals(1, commit.recover("a"));

    assertEquals(List.of("1=a1"), fixture.read("a", 1));
    commit(task("a", 2, "again"), task("b", 2, "b2"));
    assertEquals(List.of("1=a1", "2=again"), fixture.read("a", 1));
  }

  @Test
  void a_failed_replay_affects_only_its_own_log() throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    Path segment = fixture.segments("a").get(0);
    Files.delete(segment);

    restart();

    assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
    assertEquals(List.of("1=b1"), fixture.read("b", 1));
  }

  @Test
  void replay_does_not_restore_deleted_entries() throws IOException {
    commit(task("a", 1, "a1"), task("b", 1, "b1"));
    commit(task("a", 2, "a2"), task("b", 2, "b2"));
    SegmentLogFixture.delete(fixture.log("a"), 2);

    restart();

    assertEquals(2, fixture.log("a").recover());
    assertEquals(List.of(), fixture.read("a", 1));
    assertEquals(2, fixture.read("b", 1).size());
  }

  @Test
  void a_rejected_write_in_a_group_uses_up_its_sequence_number() throws IOException {
    GroupCommit.Task rejected =
        SegmentLogFixture.writeTask(List.of(SegmentLogFixture.rejectedWrite("a", 1)));
    commit(rejected, task("b", 1, "b1"));
    commit(task("a", 2, "a2"), task("b", 2, "b2"));

    restart();

    assertEquals(List.of("2=a2"), fixture.read("a", 1));
  }

  @Test
  void failures_to_write_index_and_write_ahead_files_are_reported_as_background_failures()
      throws IOException {
    BackgroundFailures failures = new BackgroundFailures(() -> 0);
    fixture.logs().reportFailuresTo(failures);
    writeAheadLog.reportFailuresTo(failures);
    Files.createFile(ahead);
    commit(task("a", 1, "one"), task("b", 1, "two"));
    Path blocked = SegmentFiles.indexFileOf(fixture.segments("a").get(0));
    Files.createDirectories(blocked.resolve("obstacle"));

    SegmentLogFixture.delete(fixture.log("a"), 0);

    assertEquals(
        List.of(
            "Storing the index of a segment", "The write-ahead file in " + ahead.resolve("writer")),
        failures.current().stream().map(BackgroundFailures.Failure::work).toList());
  }

  @Test
  void a_group_commit_makes_all_entries_of_an_atomic_write_readable() throws IOException {
    commit(
        SegmentLogFixture.writeTask(List.of(fixture.entries("a", 1, "a1", "a2"))),
        task("b", 1, "b1"));

    assertEquals(List.of("1=a1", "2=a2"), fixture.read("a", 1));
  }
}
