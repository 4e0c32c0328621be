package io.tidemark.internal.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.directory.LogFolderManifest;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.segment.SegmentFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeletionTest {
  private static final String EVENT = "x".repeat(700);
  private static final int EVENTS = 40;

  @TempDir Path directory;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  private static void fill(SegmentLogFixture fixture) throws IOException {
    for (int i = 1; i <= EVENTS; i++) {
      fixture.commit("a", i, EVENT);
    }
  }

  @Test
  void the_highest_sequence_number_survives_a_crash_at_any_step_of_a_full_deletion()
      throws IOException {
    boolean finished = false;
    int changes = 0;
    for (; !finished; changes++) {
      SimulatedDisk disk = new SimulatedDisk();
      SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
      fill(fixture);
      finished = deleteAll(fixture, disk, changes);
      for (long seed = 0; seed < 10; seed++) {
        Random random = new Random(seed);
        SimulatedDisk left = disk.afterPowerLoss(random::nextInt);
        SegmentLogFixture after = new SegmentLogFixture(left.path("/journal"));
        String context = "changes " + changes + " seed " + seed;

        assertEquals(EVENTS, after.log("a").recover(), context);

        SegmentLogFixture.delete(after.log("a"), EVENTS);
        assertEquals(0, segments(left), context);
        after.restart();
        assertEquals(EVENTS, after.log("a").recover(), context);
        after.commit("a", EVENTS + 1, "next");
        assertEquals(List.of(EVENTS + 1 + "=next"), after.read("a", 1), context);
      }
    }
    assertThat(changes).as("only " + changes + " changes").isGreaterThan(5);
  }

  private static boolean deleteAll(SegmentLogFixture fixture, SimulatedDisk disk, int changes) {
    int[] left = {changes};
    disk.injectFaults(
        (op, path) -> {
          if (op != Op.STAT && op != Op.READ && op != Op.OPEN && left[0]-- <= 0) {
            throw new IOException("The power is off");
          }
        });
    try {
      SegmentLogFixture.delete(fixture.log("a"), EVENTS);
      return true;
    } catch (IOException e) {
      return false;
    } finally {
      disk.clearFaults();
    }
  }

  private static long segments(SimulatedDisk disk) {
    return disk.files().keySet().stream().filter(it -> it.endsWith(SegmentFiles.SUFFIX)).count();
  }

  @Test
  void deleted_segments_left_by_a_crash_are_removed_at_the_next_start() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
    fill(fixture);
    assertThat(segments(disk)).isGreaterThan(2);
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.DELETE) {
            throw new IOException("The power is off");
          }
        });
    assertThrows(IOException.class, () -> SegmentLogFixture.delete(fixture.log("a"), EVENTS));
    disk.clearFaults();

    fixture.restart();

    assertEquals(EVENTS, fixture.log("a").recover());
    assertEquals(0, segments(disk));
  }

  @Test
  void segment_files_are_deleted_without_holding_the_logs_lock() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
    fill(fixture);
    List<Boolean> locked = new ArrayList<>();
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.DELETE) {
            locked.add(Thread.holdsLock(fixture.log("a")));
          }
        });

    SegmentLogFixture.delete(fixture.log("a"), EVENTS);

    assertThat(locked.size()).isGreaterThan(2);
    assertFalse(locked.contains(true));
  }

  /** The write may run on a network thread, which must not block. */
  @Test
  void a_write_is_not_blocked_while_a_deletion_flushes_the_log_checkpoint() throws Exception {
    SimulatedDisk disk = new SimulatedDisk();
    SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
    fill(fixture);
    CountDownLatch flushing = new CountDownLatch(1);
    CountDownLatch written = new CountDownLatch(1);
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.FLUSH && path.toString().contains(LogCheckpoint.FILE)) {
            flushing.countDown();
            await(written);
          }
        });
    CompletableFuture<Void> deletion =
        CompletableFuture.runAsync(
            () -> {
              try {
                fixture.log("a").deleteTo(EVENTS / 2);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    await(flushing);

    fixture.write("a", EVENTS + 1, "quick");

    written.countDown();
    deletion.get();
  }

  private static void await(CountDownLatch latch) throws IOException {
    try {
      if (!latch.await(20, TimeUnit.SECONDS)) {
        throw new IOException("The other thread waits");
      }
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  /** While the next entry is written the last segment, which is empty, must not go. */
  @Test
  void deleting_an_empty_segment_spares_a_new_segment_with_the_same_first_entry()
      throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    SegmentLogFixture fixture = new SegmentLogFixture(disk.path("/journal"));
    fixture.commit("a", 1, "one");
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.WRITE
              && SegmentFiles.firstSequenceNrOf(path) == 2
              && path.toString().endsWith(SegmentFiles.SUFFIX)) {
            throw new IOException("No space left on device");
          }
        });
    assertThrows(IOException.class, () -> fixture.commit("a", 2, "x".repeat(5_000)));
    disk.clearFaults();
    assertEquals(1, fixture.log("a").recover());
    boolean[] meanwhile = {false};
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.DELETE && path.toString().endsWith(SegmentFiles.SUFFIX) && !meanwhile[0]) {
            meanwhile[0] = true;
            fixture.commit("a", 2, "two");
          }
        });

    SegmentLogFixture.delete(fixture.log("a"), 1);

    disk.clearFaults();
    assertTrue(meanwhile[0]);
    fixture.restart();
    assertEquals(2, fixture.log("a").recover());
    assertEquals(List.of("2=two"), fixture.read("a", 1));
  }

  @Test
  void deleting_entries_frees_disk_space() throws IOException {
    SegmentLogFixture fixture = new SegmentLogFixture(directory);
    fill(fixture);
    long full = bytes();

    SegmentLogFixture.delete(fixture.log("a"), EVENTS / 2);
    long half = bytes();
    SegmentLogFixture.delete(fixture.log("a"), EVENTS);

    assertThat(half).as(half + " of " + full + " bytes").isLessThan(full);
    assertThat(bytes()).as(bytes() + " bytes").isLessThan(100);
  }

  private long bytes() throws IOException {
    long bytes = 0;
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        bytes += Files.size(file);
      }
    }
    return bytes;
  }

  @Test
  void an_open_log_whose_folder_is_removed_does_not_restart_empty() throws IOException {
    SegmentLogFixture fixture = new SegmentLogFixture(directory);
    fill(fixture);
    try (Stream<Path> files = Files.list(directory.resolve("a"))) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(directory.resolve("a"));
    assertThrows(
        IOException.class,
        () -> {
          for (int i = EVENTS + 1; ; i++) {
            fixture.commit("a", i, EVENT);
          }
        });

    DamagedLogException damage =
        assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());

    assertThat(damage.getMessage()).contains(directory.resolve("a").toString());
    assertThrows(WriteRejectedException.class, () -> fixture.write("a", 1, "again"));
  }

  @Test
  void late_operations_on_a_removed_log_do_not_affect_a_new_log_with_the_same_persistence_id(
      @TempDir Path journal, @TempDir Path away) throws IOException {
    SegmentLogFixture logs = new SegmentLogFixture(journal);
    logs.commit("a", 1, "old");
    SegmentLog old = logs.log("a");

    logs.logs().remove("a", () -> Files.move(old.folder(), away.resolve("a")));
    assertEquals(0, logs.logs().fileHandles().size());
    assertEquals("", Files.readString(journal.resolve(LogFolderManifest.FILE)));
    logs.commit("a", 1, "new");
    SegmentLogFixture.delete(old, 1);
    old.flushOrRecover();

    assertThrows(WriteRejectedException.class, () -> old.append(logs.entries("a", 2, "x"), true));
    logs.restart();
    assertEquals(List.of("1=new"), logs.read("a", 1));
  }
}
