package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageException;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.GroupCommit;
import io.tidemark.internal.storage.commit.WriteAheadLog;
import io.tidemark.internal.storage.commit.WriteAheadReplay;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Flips one bit in each byte of a storage directory after a crash. The affected log must be intact,
 * fail with an error that locates the damage, or report that its last group commit was truncated.
 * The other logs must be intact.
 */
@Tag("long")
class BitFlipTest {
  private static final long SEED = Seeds.fromProperty("tidemark.bit-flip.seed");

  /** The log that acknowledges before it flushes. */
  private static final String OS = "o";

  private static final List<String> IDS = List.of("a", "b", "c", OS);
  private static final String DATA = "/data";
  private static final SegmentSizes SIZES = new SegmentSizes(1024, 2048);

  private enum Outcome {
    INTACT,
    ERROR,
    TRUNCATED
  }

  private final Random random = new Random(SEED);
  private final Map<String, List<String>> events = new HashMap<>();
  private final Map<String, Long> lastGroupBegins = new HashMap<>();
  private long deletedOfB;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
    System.out.println("BitFlipTest: -Dtidemark.bit-flip.seed=" + SEED);
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @Test
  void recovery_handles_a_bit_flip_in_any_byte_after_a_kill() throws IOException {
    SimulatedDisk left = writeSampleDirectory().copy();
    flipEveryByte(left, "boot", true);
  }

  @Test
  void recovery_handles_a_bit_flip_when_the_last_writes_are_only_in_the_write_ahead_file()
      throws IOException {
    SimulatedDisk left = writeSampleDirectory().afterPowerLoss(options -> 0);
    flipEveryByte(left, "next boot", false);
  }

  /** Rolled segments, an index, marks, snapshots, and groups in a write-ahead file. */
  private SimulatedDisk writeSampleDirectory() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    StorageDirectory directory = StorageDirectory.open(disk.path(DATA), OptionalInt.of(1), "boot");
    SegmentLogRegistry logs =
        new SegmentLogRegistry(
            directory.journalFolder(), SIZES, 8, StorageMetrics.NONE, Runnable::run);
    SnapshotFiles snapshots = new SnapshotFiles(directory.snapshotFolder());
    ManualExecutor background = new ManualExecutor();
    WriteAheadLog ahead =
        new WriteAheadLog(directory.writeAheadFolder().resolve("writer"), 2048, background);
    GroupCommit commit =
        new GroupCommit(
            logs,
            new WriteBufferPool(0),
            FlushPolicy.EACH_COMMIT,
            ahead,
            log -> {},
            StorageMetrics.NONE);
    GroupCommit os =
        new GroupCommit(
            logs, new WriteBufferPool(0), FlushPolicy.OS, null, log -> {}, StorageMetrics.NONE);
    directory.recordUnflushedJournal(OS);
    IDS.forEach(it -> events.put(it, new ArrayList<>()));
    commit(os, 20, OS);
    commit(os, 20, OS);
    lastGroupBegins.put(OS, 1L);
    for (int i = 0; i < 4; i++) {
      commit(commit, 350, "a");
    }
    commit(commit, 20, "c");
    commit(commit, 20, "b");
    commit(commit, 20, "b");
    SegmentLogFixture.delete(logs.log("b"), 1);
    deletedOfB = 1;
    for (long sequenceNr : new long[] {2, 4}) {
      snapshots.save(
          "a",
          new SnapshotFiles.Key(sequenceNr, sequenceNr),
          new SnapshotFiles.Content(1, "m", ("state " + sequenceNr).getBytes()),
          () -> logs.log("a").checkpoint());
    }
    commit(commit, 20, "a", "b");
    commit(commit, 20, "a", "b");
    commit(commit, 20, "a", "b", "a");
    directory.close();
    return disk;
  }

  private void commit(GroupCommit commit, int length, String... ids) {
    List<GroupCommit.Task> tasks = new ArrayList<>();
    for (String id : ids) {
      long next = events.get(id).size() + 1;
      if (!tasks.stream().anyMatch(it -> it.writes().get(0).persistenceId().equals(id))) {
        lastGroupBegins.put(id, next);
      }
      String payload = id + random.nextInt() + "-".repeat(length);
      events.get(id).add(next + "=" + payload);
      tasks.add(SegmentLogFixture.writeTask(List.of(SegmentLogFixture.encoded(id, next, payload))));
    }
    commit.commit(tasks);
    tasks.forEach(it -> it.result().join());
  }

  private void flipEveryByte(SimulatedDisk left, String boot, boolean killed) throws IOException {
    Map<String, Integer> outcomes = new HashMap<>();
    Map<String, Outcome> unharmed = outcomes(left.copy(), boot, "nothing");
    assertEquals(killed ? Outcome.INTACT : Outcome.TRUNCATED, unharmed.remove(OS));
    assertEquals(Set.of(Outcome.INTACT), new HashSet<>(unharmed.values()));
    for (Map.Entry<String, byte[]> file : left.files().entrySet()) {
      String name = file.getKey();
      boolean marks = name.endsWith("/marks");
      for (int at = 0; at < file.getValue().length; at += step(file.getValue(), at)) {
        SimulatedDisk damaged = left.copy();
        damaged.files().get(name)[at] ^= (byte) (1 << random.nextInt(8));
        String context = "seed " + SEED + ", byte " + at + " of " + name;
        Map<String, Outcome> found = outcomes(damaged, boot, context);
        for (String id : IDS) {
          Outcome outcome = found.get(id);
          outcomes.merge(outcome.toString(), 1, Integer::sum);
          boolean ahead = name.startsWith(DATA + "/ahead");
          if (id.equals(OS) && !killed) {
            continue;
          }
          if (outcome != Outcome.INTACT) {
            boolean shared = ahead || name.endsWith("properties");
            assertTrue(shared || name.contains("/" + id + "/"), context + " disturbs " + id);
          }
          if (killed && ahead || name.endsWith(".idx")) {
            assertEquals(Outcome.INTACT, outcome, context);
          }
          if (marks) {
            assertThat(outcome).as(context).isNotEqualTo(Outcome.TRUNCATED);
          }
        }
        if (name.startsWith(DATA + "/ahead")) {
          found.remove(OS);
          long disturbed = found.values().stream().filter(it -> it != Outcome.INTACT).count();
          assertThat(disturbed).as(context + ": " + found).isLessThanOrEqualTo(1);
        }
      }
    }
    System.out.println("BitFlipTest: " + boot + " " + outcomes);
    for (Outcome outcome : Outcome.values()) {
      assertTrue(outcomes.containsKey(outcome.toString()), "never " + outcome);
    }
  }

  /** Each byte, but not each of those that nobody has written. */
  private static int step(byte[] bytes, int at) {
    for (int i = at; i < at + 64; i++) {
      if (i >= bytes.length || bytes[i] != 0) {
        return 1;
      }
    }
    return 61;
  }

  private Map<String, Outcome> outcomes(SimulatedDisk disk, String boot, String context)
      throws IOException {
    Map<String, Outcome> found = new HashMap<>();
    StorageDirectory directory;
    try {
      directory = StorageDirectory.open(disk.path(DATA), OptionalInt.of(1), boot);
    } catch (StorageException e) {
      assertTrue(e.getMessage().contains(DATA), context + ": " + e);
      IDS.forEach(it -> found.put(it, Outcome.ERROR));
      return found;
    }
    try {
      WriteAheadReplay.replayAll(
          directory.writeAheadFolder(),
          directory.journalFolder(),
          directory::recordLossOfFlushedWrites);
      SegmentLogRegistry logs =
          new SegmentLogRegistry(
              directory.journalFolder(), SIZES, 8, StorageMetrics.NONE, Runnable::run);
      for (String id : IDS) {
        boolean reported =
            id.equals(OS)
                ? !directory.hasAllAcknowledgedWrites(OS)
                : directory.startCondition() == StorageDirectory.StartCondition.UNCLEAN;
        found.put(id, outcome(logs, id, reported, context));
      }
      assertSnapshotsAreIntactOrDetected(new SnapshotFiles(directory.snapshotFolder()), context);
    } finally {
      directory.close();
    }
    return found;
  }

  /**
   * @param reported whether it is reported anyway that the last writes may be lost
   */
  private Outcome outcome(SegmentLogRegistry logs, String id, boolean reported, String context)
      throws IOException {
    List<String> read = new ArrayList<>();
    List<String> all = events.get(id);
    List<String> expected = id.equals("b") ? all.subList((int) deletedOfB, all.size()) : all;
    try {
      long highest = logs.log(id).recover();
      logs.read(
          id,
          1,
          (sequenceNr, payload) ->
              read.add(sequenceNr + "=" + StandardCharsets.UTF_8.decode(payload)));
      if (highest == all.size()) {
        assertEquals(expected, read, context);
        return Outcome.INTACT;
      }
      assertEquals(expected.subList(0, read.size()), read, context);
      assertThat(highest + 1)
          .as(context + ": ends at " + highest)
          .isGreaterThanOrEqualTo(lastGroupBegins.get(id));
      assertTrue(
          reported || logs.log(id).truncatedBytes() > 0,
          context + ": not reported, ends at " + highest);
      return Outcome.TRUNCATED;
    } catch (DamagedLogException e) {
      assertEquals(expected.subList(0, read.size()), read, context);
      assertTrue(e.getMessage().contains(DATA + "/journal/" + id), context + ": " + e);
      assertThat(e.sequenceNr()).as(context + ": " + e).isGreaterThan(0);
      assertThat(e.position()).as(context + ": " + e).isGreaterThanOrEqualTo(0);
      return Outcome.ERROR;
    }
  }

  private static void assertSnapshotsAreIntactOrDetected(SnapshotFiles snapshots, String context)
      throws IOException {
    List<SnapshotFiles.Key> newestFirst = snapshots.list("a");
    assertEquals(2, newestFirst.size(), context);
    int damaged = 0;
    for (SnapshotFiles.Key key : newestFirst) {
      SnapshotFiles.Content content = snapshots.load("a", key).orElse(null);
      if (content == null) {
        damaged++;
      } else {
        assertEquals(1, content.serializerId(), context);
        assertEquals("m", content.manifest(), context);
        assertEquals("state " + key.sequenceNr(), new String(content.payload()), context);
      }
    }
    assertThat(damaged).as(context).isLessThanOrEqualTo(1);
  }
}
