package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random operations on a disk that sometimes fails or is full. A failed write is never
 * acknowledged, an acknowledged write is never lost, and every log recovers with the disk, even
 * after a power loss.
 */
class FaultyDiskTest {
  private static final int ROUNDS = Integer.getInteger("tidemark.faulty-disk.rounds", 25);
  private static final long SEED = Seeds.fromProperty("tidemark.faulty-disk.seed");

  private interface DiskFault {
    void begin(SimulatedDisk disk, Random random);
  }

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
    System.out.println("FaultyDiskTest: -Dtidemark.faulty-disk.seed=" + SEED);
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @Test
  @Tag("long")
  void acknowledged_entries_survive_write_errors() {
    run(errors(EnumSet.of(Op.WRITE)));
  }

  @Test
  @Tag("long")
  void acknowledged_entries_survive_flush_errors_that_lose_unflushed_data() {
    run(errors(EnumSet.of(Op.FLUSH)));
  }

  @Test
  @Tag("long")
  void acknowledged_entries_survive_read_errors() {
    run(errors(EnumSet.of(Op.READ)));
  }

  @Test
  @Tag("long")
  void acknowledged_entries_survive_errors_of_file_lookup_creation_rename_and_deletion() {
    run(errors(EnumSet.of(Op.STAT, Op.OPEN, Op.CREATE, Op.MOVE, Op.DELETE, Op.FLUSH_DIRECTORY)));
  }

  @Test
  @Tag("long")
  void acknowledged_entries_survive_a_full_disk() {
    run((disk, random) -> disk.setFreeBytes(random.nextInt(30_000)));
  }

  /** The more operations there are of a kind, the rarer one fails. */
  private static DiskFault errors(Set<Op> failing) {
    return (disk, random) -> {
      int every = 1 + random.nextInt(40);
      disk.injectFaults(
          (op, path) -> {
            if (failing.contains(op) && random.nextInt(every) == 0) {
              throw new IOException("Input/output error");
            }
          });
    };
  }

  private static void run(DiskFault diskFault) {
    for (int round = 0; round < ROUNDS; round++) {
      String context = "seed " + SEED + " round " + round;
      try {
        runWithRestarts(diskFault, new Random(SEED + round), context);
      } catch (IOException | RuntimeException e) {
        throw new AssertionError(context, e);
      }
    }
  }

  private static void runWithRestarts(DiskFault diskFault, Random random, String context)
      throws IOException {
    SimulatedStorage storage = new SimulatedStorage(new SimulatedDisk(), random, context);
    storage.open();
    for (int life = 0; life < 3; life++) {
      storage.setContext(context + " life " + life);
      for (int i = random.nextInt(30); i > 0; i--) {
        storage.step();
      }
      diskFault.begin(storage.disk(), random);
      for (int i = random.nextInt(30); i > 0; i--) {
        storage.step();
      }
      if (random.nextBoolean()) {
        storage.disk().clearFaults();
        storage.recoverFailed();
        for (int i = random.nextInt(10); i > 0; i--) {
          storage.step();
          storage.assertNoLogFailed();
        }
      }
      boolean powerLoss = random.nextInt(3) > 0;
      SimulatedDisk left =
          powerLoss ? storage.disk().afterPowerLoss(random::nextInt) : storage.disk();
      storage.restartOn(left, powerLoss);
      openWithFaults(storage, diskFault, random);
    }
    storage.openAll();
    storage.restartOn(storage.disk(), false);
  }

  /** A start that fails says so, and the next one succeeds when the disk is well. */
  private static void openWithFaults(SimulatedStorage storage, DiskFault diskFault, Random random)
      throws IOException {
    diskFault.begin(storage.disk(), random);
    try {
      storage.open();
    } catch (StorageException e) {
      assertThat(e.getCause()).as(e.getMessage()).isNotNull();
    } catch (IOException e) {
      assertFalse(e instanceof DamagedLogException, e.toString());
    }
    storage.disk().clearFaults();
    storage.restartOn(storage.disk(), false);
    storage.open();
    if (random.nextBoolean()) {
      storage.openAll();
    }
  }
}
