package io.tidemark.internal.journal.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.journal.files.QuietLogs;
import io.tidemark.internal.journal.files.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest {
  private static final long RESERVED = SimulatedDisk.SIZE / 16;
  private static final long LEAST = 10 << 20;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Path directory = disk.path("/data");
  private final Path reserve = directory.resolve("reserve");
  private DiskSpaceMonitor space;

  @BeforeAll
  static void silence() {
    QuietLogs.begin();
  }

  @AfterAll
  static void speak() {
    QuietLogs.end();
  }

  @BeforeEach
  void open() throws IOException {
    Files.createDirectory(directory);
    space = new DiskSpaceMonitor(directory, LEAST, Runnable::run);
  }

  @Test
  void writes_are_rejected_while_free_space_is_below_min_free_space() throws IOException {
    assertNull(space.refusal());

    disk.free(LEAST - 1);
    space.look();

    assertTrue(space.refusal().contains("9 of 128 MiB free in /data"), space.refusal());
    assertTrue(space.refusal().contains("tidemark.storage.min-free-space"), space.refusal());
    assertFalse(space.isInReserve());
    disk.free(LEAST);
    space.look();
    assertNull(space.refusal());
  }

  @Test
  void the_reserve_file_is_deleted_on_a_full_disk_and_recreated_when_space_is_free()
      throws IOException {
    assertEquals(RESERVED, Files.size(reserve));

    disk.free(0);
    space.look();

    assertEquals(RESERVED, disk.free());
    assertTrue(space.isInReserve());
    space.look();
    assertFalse(Files.exists(reserve));
    disk.free(3 * RESERVED);
    space.look();
    assertEquals(RESERVED, Files.size(reserve));
    assertFalse(space.isInReserve());
  }

  @Test
  void startup_on_a_full_disk_frees_the_space_of_the_reserve_file() throws IOException {
    disk.free(100);

    DiskSpaceMonitor.makeRoom(directory);

    assertEquals(100 + RESERVED, disk.free());
  }
}
