package io.tidemark.internal.storage.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.GroupCommit;
import io.tidemark.internal.storage.commit.WriteAheadLog;
import io.tidemark.internal.storage.commit.WriteAheadReplay;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles.Key;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Files and directories that were made, renamed or removed while their directory could not be
 * flushed: a later start must not treat them as durable.
 */
class FailedDirectoryFlushTest {
  private static final SnapshotFiles.Content STATE =
      new SnapshotFiles.Content(1, "m", new byte[] {1, 2, 3});

  private SimulatedDisk disk = new SimulatedDisk();

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  private void fail(Path path, Op failing) {
    disk.injectFaults(
        (op, at) -> {
          if (op == failing && at.equals(path)) {
            throw new IOException("Input/output error");
          }
        });
  }

  /** All is gone that was not forced. */
  private void losePower() {
    disk = disk.afterPowerLoss(options -> 0);
  }

  private SnapshotFiles snapshots() {
    return new SnapshotFiles(disk.path("/data/snapshots"));
  }

  @Test
  void a_directory_whose_flush_failed_is_flushed_again_by_the_next_snapshot_save()
      throws IOException {
    Key key = new Key(1, 1);
    for (String unflushed : List.of("/", "/data", "/data/snapshots")) {
      disk = new SimulatedDisk();
      disk.injectFaults(
          (op, path) -> {
            if (op == Op.DELETE || op == Op.FLUSH_DIRECTORY && path.toString().equals(unflushed)) {
              throw new IOException("Input/output error");
            }
          });
      assertThrows(IOException.class, () -> snapshots().save("a", key, STATE, () -> {}));
      disk.clearFaults();
      snapshots().save("a", key, STATE, () -> {});

      losePower();

      assertEquals(List.of(key), snapshots().list("a"), "below " + unflushed);
    }
  }

  @Test
  void a_snapshot_deletion_whose_flush_failed_is_flushed_by_the_next_attempt() throws IOException {
    Key key = new Key(1, 1);
    snapshots().save("a", key, STATE, () -> {});
    fail(disk.path("/data/snapshots/a"), Op.FLUSH_DIRECTORY);
    assertThrows(IOException.class, () -> snapshots().delete("a", List.of(key)));
    disk.clearFaults();
    snapshots().delete("a", snapshots().list("a"));

    losePower();

    assertEquals(List.of(), snapshots().list("a"));
  }

  @Test
  void segments_are_deleted_only_after_the_checkpoint_that_records_the_deletion_is_flushed()
      throws IOException {
    for (long seed = 0; seed < 50; seed++) {
      disk = new SimulatedDisk();
      SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
      for (int i = 1; i <= 40; i++) {
        fixture.commit("a", i, "x".repeat(700));
      }
      fail(disk.path("/journal/a"), Op.FLUSH_DIRECTORY);
      assertThrows(IOException.class, () -> SegmentLogFixture.delete(fixture.log("a"), 30));
      fixture.restart();
      assertThrows(IOException.class, () -> fixture.log("a").recover());

      disk = disk.afterPowerLoss(new Random(seed)::nextInt);

      SegmentLogFixture after = new SegmentLogFixture(disk.path("/journal"));
      assertEquals(40, after.log("a").recover(), "seed " + seed);
    }
  }

  @Test
  void later_writes_go_to_a_replacement_segment_whose_directory_flush_failed() throws IOException {
    Path folder = disk.path("/journal/a");
    SegmentLogFixture fixture = new SegmentLogFixture(folder.getParent());
    fixture.commit("a", 1, "one");
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.WRITE
              && SegmentFiles.firstSequenceNrOf(path) == 2
              && path.toString().endsWith(SegmentFiles.SUFFIX)) {
            throw new IOException("Input/output error");
          }
        });
    assertThrows(IOException.class, () -> fixture.commit("a", 2, "x".repeat(5_000)));
    disk.clearFaults();
    assertEquals(1, fixture.log("a").recover());
    fail(folder, Op.FLUSH_DIRECTORY);
    assertThrows(IOException.class, () -> fixture.commit("a", 2, "x".repeat(10_000)));
    disk.clearFaults();
    assertEquals(1, fixture.log("a").recover());
    fixture.commit("a", 2, "two");

    fixture.restart();

    assertEquals(List.of("1=one", "2=two"), fixture.read("a", 1));
  }

  @Test
  void write_ahead_files_are_deleted_only_after_a_failed_replay_is_durably_recorded()
      throws IOException {
    Path journal = disk.path("/journal");
    Path ahead = disk.path("/ahead");
    SegmentLogFixture fixture = new SegmentLogFixture(journal);
    ManualExecutor background = new ManualExecutor();
    WriteAheadLog files = new WriteAheadLog(ahead.resolve("writer"), 1 << 20, background);
    GroupCommit commit =
        new GroupCommit(
            fixture.logs(),
            new WriteBufferPool(0),
            FlushPolicy.EACH_COMMIT,
            files,
            log -> {},
            StorageMetrics.NONE);
    commit.commit(
        List.of("a", "b").stream()
            .map(it -> List.of(fixture.entries(it, 1, "one")))
            .map(it -> SegmentLogFixture.writeTask(it))
            .toList());
    Files.delete(fixture.segments("a").get(0));
    fail(journal.resolve("a"), Op.FLUSH_DIRECTORY);
    assertThrows(IOException.class, () -> WriteAheadReplay.replayAll(ahead, journal, () -> {}));
    disk.clearFaults();
    WriteAheadReplay.replayAll(ahead, journal, () -> {});

    losePower();

    SegmentLogFixture after = new SegmentLogFixture(disk.path("/journal"));
    assertThrows(DamagedLogException.class, () -> after.log("a").recover());
  }

  @Test
  void an_existing_storage_directory_is_flushed_if_its_parent_is_readable() throws IOException {
    Path root = disk.path("/");
    Files.createDirectory(disk.path("/data"));
    Files.createDirectory(disk.path("/data/journal"));
    fail(root, Op.STAT);
    StorageDirectory.open(disk.path("/data"), OptionalInt.empty(), "boot").close();
    losePower();
    assertTrue(DurableFiles.exists(disk.path("/data/lock")));

    disk.injectFaults(
        (op, path) -> {
          if (path.equals(root)) {
            throw new AccessDeniedException("/");
          }
        });

    StorageDirectory.open(disk.path("/data"), OptionalInt.empty(), "boot").close();
  }
}
