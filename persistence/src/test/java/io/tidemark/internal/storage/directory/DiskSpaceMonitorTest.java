package io.tidemark.internal.storage.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest {
  private static final long RESERVED = SimulatedDisk.SIZE / 16;
  private static final long MIN_FREE_BYTES = 10 << 20;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Path directory = disk.path("/data");
  private final Path reserve = directory.resolve("reserve");
  private DiskSpaceMonitor space;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @BeforeEach
  void open() throws IOException {
    Files.createDirectory(directory);
    space = new DiskSpaceMonitor(directory, MIN_FREE_BYTES, Runnable::run);
  }

  @Test
  void writes_are_rejected_while_free_space_is_below_min_free_space() throws IOException {
    assertNull(space.diskFullMessage());

    disk.setFreeBytes(MIN_FREE_BYTES - 1);
    space.measure();

    assertTrue(
        space.diskFullMessage().contains("9 of 128 MiB free in /data"), space.diskFullMessage());
    assertTrue(
        space.diskFullMessage().contains("tidemark.storage.min-free-space"),
        space.diskFullMessage());
    assertFalse(space.hasOnlyReserveLeft());
    disk.setFreeBytes(MIN_FREE_BYTES);
    space.measure();
    assertNull(space.diskFullMessage());
  }

  @Test
  void the_reserve_file_is_deleted_on_a_full_disk_and_recreated_when_space_is_free()
      throws IOException {
    assertEquals(RESERVED, Files.size(reserve));

    disk.setFreeBytes(0);
    space.measure();

    assertEquals(RESERVED, disk.freeBytes());
    assertTrue(space.hasOnlyReserveLeft());
    space.measure();
    assertFalse(Files.exists(reserve));
    disk.setFreeBytes(3 * RESERVED);
    space.measure();
    assertEquals(RESERVED, Files.size(reserve));
    assertFalse(space.hasOnlyReserveLeft());
  }

  @Test
  void startup_on_a_full_disk_frees_the_space_of_the_reserve_file() throws IOException {
    disk.setFreeBytes(100);

    DiskSpaceMonitor.releaseReserveIfFull(directory);

    assertEquals(100 + RESERVED, disk.freeBytes());
  }
}
