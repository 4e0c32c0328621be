package io.tidemark.internal.storage.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileHandlePoolTest {
  private static final int LOGS = 100;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  /** Java gives a full disk the same exception as too many open files. */
  @Test
  void a_full_disk_does_not_shrink_the_cache() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    SegmentLogRegistry logs =
        new SegmentLogRegistry(
            disk.path("/journal"),
            SegmentLogFixture.SMALL_SEGMENTS,
            LOGS,
            StorageMetrics.NONE,
            Runnable::run);
    writeToAll(logs, 1);
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.CREATE) {
            throw new FileSystemException(path.toString(), null, "No space left on device");
          }
        });
    for (int i = 0; i < 12; i++) {
      EncodedAtomicWrite event = SegmentLogFixture.encoded("new-" + i, 1, "x");
      assertThrows(IOException.class, () -> logs.log(event.persistenceId()).append(event, true));
    }
    disk.clearFaults();

    writeToAll(logs, 2);

    assertEquals(LOGS, logs.fileHandles().size());
  }

  private static void writeToAll(SegmentLogRegistry logs, int sequenceNr) throws IOException {
    for (int i = 0; i < LOGS; i++) {
      logs.log("a" + i).append(SegmentLogFixture.encoded("a" + i, sequenceNr, "x"), true);
    }
  }

  @Test
  void no_handle_stays_open_in_a_folder_that_is_being_renamed(@TempDir Path folder)
      throws IOException {
    Path file = Files.createFile(folder.resolve("segment"));
    try (FileHandlePool pool = new FileHandlePool(10)) {
      FileChannel before = pool.withChannel(file, FileHandlePool.Access.WRITE, it -> it);

      pool.withoutPooling(
          folder,
          () -> {
            assertFalse(before.isOpen());
            assertFalse(pool.withChannel(file, FileHandlePool.Access.READ, it -> it).isOpen());
          });

      assertTrue(pool.withChannel(file, FileHandlePool.Access.READ, it -> it).isOpen());
    }
  }
}
