package io.tidemark.internal.storage.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageException;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.commit.WriteAheadLog;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLog.UnflushedWrite;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.StoredSnapshot;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadOnlyStorageTest {
  private static final int ROUNDS = Integer.getInteger("tidemark.offline.rounds", 40);

  @TempDir Path parent;
  private Path directory;
  private SegmentLogFixture fixture;

  @BeforeEach
  void create() throws IOException {
    directory = parent.resolve("data");
    StorageDirectory.open(directory, OptionalInt.of(7)).markCleanAndClose();
    fixture = new SegmentLogFixture(directory.resolve("journal"));
  }

  /** What was found, and the entries that were visited. */
  private record Inspection(LogCheckResult check, List<String> entries, long bytesRead) {}

  private static Inspection inspect(Path directory, String id) throws IOException {
    List<String> entries = new ArrayList<>();
    long[] read = {0};
    LogCheckResult check =
        ReadOnlyStorage.open(directory)
            .check(
                id,
                (entry, file, position) ->
                    entries.add(
                        entry.sequenceNr() + "=" + StandardCharsets.UTF_8.decode(entry.payload())),
                bytes -> read[0] += bytes);
    return new Inspection(check, entries, read[0]);
  }

  private static Map<Path, byte[]> contents(Path directory) throws IOException {
    Map<Path, byte[]> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        // To open the lock file here would end this process's lock on it.
        boolean closed = Files.isDirectory(file) || file.endsWith("lock");
        contents.put(file, closed ? new byte[0] : Files.readAllBytes(file));
      }
    }
    return contents;
  }

  private static void assertSame(Map<Path, byte[]> before, Map<Path, byte[]> after) {
    assertEquals(before.keySet(), after.keySet());
    before.forEach((file, bytes) -> assertArrayEquals(bytes, after.get(file), file.toString()));
  }

  @Test
  void checking_an_intact_log_visits_all_undeleted_entries_and_finds_no_damage()
      throws IOException {
    for (int i = 1; i <= 40; i++) {
      fixture.commit("a", i, i + "-" + "x".repeat(700));
    }
    SegmentLogFixture.delete(fixture.log("a"), 12);

    Inspection inspection = inspect(directory, "a");

    assertEquals(fixture.read("a", 1), inspection.entries());
    assertEquals(12, inspection.check().deletedSequenceNr());
    assertEquals(40, inspection.check().highestSequenceNr());
    assertEquals(28, inspection.check().entries());
    assertEquals(fixture.segments("a").size(), inspection.check().segments());
    assertTrue(inspection.check().damage().isEmpty());
    assertEquals(0, inspection.check().unfinishedBytes());
    assertEquals(inspection.check().bytes(), inspection.bytesRead());
    assertEquals(inspection.check().bytes(), ReadOnlyStorage.open(directory).logSizeBytes("a"));
  }

  @Test
  void a_fully_deleted_log_and_a_nonexistent_log_are_not_damaged() throws IOException {
    fixture.commit("a", 1, "one");
    SegmentLogFixture.delete(fixture.log("a"), 1);

    assertEquals(1, inspect(directory, "a").check().highestSequenceNr());
    assertTrue(inspect(directory, "a").check().damage().isEmpty());
    assertEquals(0, inspect(directory, "nobody").check().highestSequenceNr());
    assertTrue(inspect(directory, "nobody").check().damage().isEmpty());
  }

  /**
   * One damaged byte, or a file cut short: reported exactly when a start or a reader would fail.
   */
  @Test
  @Tag("long")
  void the_offline_check_reports_the_same_damage_as_a_real_read() throws IOException {
    long seed = Seeds.ofThisRun();
    System.out.println("ReadOnlyStorageTest seed " + seed);
    Random random = new Random(seed);
    int damaged = 0;
    for (int round = 0; round < ROUNDS; round++) {
      String context = "seed " + seed + " round " + round;
      Path copy = parent.resolve("round-" + round);
      StorageDirectory.open(copy, OptionalInt.empty()).close();
      SegmentLogFixture log = new SegmentLogFixture(copy.resolve("journal"));
      write(log, random);
      damageRandomly(log, random);
      Map<Path, byte[]> before = contents(copy);

      Inspection inspection = inspect(copy, "a");

      assertSame(before, contents(copy));
      log.restart();
      List<String> served = new ArrayList<>();
      DamagedLogException failure = null;
      long highest = -1;
      try {
        highest = log.log("a").recover();
        log.logs()
            .read(
                "a",
                1,
                (sequenceNr, payload) ->
                    served.add(sequenceNr + "=" + StandardCharsets.UTF_8.decode(payload)));
      } catch (DamagedLogException e) {
        failure = e;
      }
      assertEquals(
          failure != null,
          inspection.check().damage().isPresent(),
          context + " " + inspection.check());
      if (failure == null) {
        assertEquals(highest, inspection.check().highestSequenceNr(), context);
        assertEquals(served, inspection.entries(), context);
        assertEquals(
            log.log("a").truncatedBytes() > 0, inspection.check().unfinishedBytes() > 0, context);
      } else {
        damaged++;
        assertEquals(failure.file(), inspection.check().damage().get().file(), context);
        // A start counts from the last whole atomic write, of up to three entries here.
        long later = inspection.check().damage().get().sequenceNr() - failure.sequenceNr();
        assertThat(later)
            .as(context + " " + inspection.check() + failure.getMessage())
            .isGreaterThanOrEqualTo(0)
            .isLessThan(3);
      }
    }
    assertThat(damaged).as(damaged + " of " + ROUNDS).isGreaterThan(0).isLessThan(ROUNDS);
  }

  private static void write(SegmentLogFixture log, Random random) throws IOException {
    long next = 1;
    for (int i = 5 + random.nextInt(40); i > 0; i--) {
      String[] payloads = new String[1 + random.nextInt(3)];
      Arrays.setAll(payloads, p -> random.nextInt() + "-".repeat(random.nextInt(900)));
      log.write("a", next, payloads);
      next += payloads.length;
      if (random.nextInt(3) == 0) {
        log.log("a").flush();
      }
    }
    if (random.nextInt(3) == 0) {
      List<Path> before = log.segments("a");
      Path one = before.get(random.nextInt(before.size()));
      byte[] bytes = Files.readAllBytes(one);
      SegmentLogFixture.delete(log.log("a"), random.nextInt((int) next));
      if (Files.exists(one.getParent()) && random.nextBoolean()) {
        // As a power loss may: what was removed is there again.
        Files.write(one, bytes);
      }
    }
  }

  private static void damageRandomly(SegmentLogFixture log, Random random) throws IOException {
    List<Path> files = log.segments("a");
    if (files.isEmpty()) {
      return;
    }
    Path file = files.get(random.nextInt(files.size()));
    List<Integer> entries = SegmentLogFixture.entryPositions(file);
    int end = entries.isEmpty() ? 64 : entries.get(entries.size() - 1) + 80;
    int at = random.nextInt(Math.min(end, (int) Files.size(file)));
    if (random.nextInt(4) == 0) {
      Files.write(file, Arrays.copyOf(Files.readAllBytes(file), at));
    } else {
      SegmentLogFixture.damage(file, at);
    }
  }

  @Test
  void entries_left_only_in_write_ahead_files_by_a_power_loss_are_reported_as_pending()
      throws IOException {
    fixture.commit("a", 1, "a1");
    ManualExecutor background = new ManualExecutor();
    WriteAheadLog ahead =
        new WriteAheadLog(directory.resolve("ahead").resolve("writer"), 1 << 20, background);
    for (int i = 2; i <= 4; i++) {
      List<UnflushedWrite> group = new ArrayList<>();
      group.add(fixture.log("a").append(fixture.entries("a", i, "a" + i), true));
      group.add(fixture.log("b").append(fixture.entries("b", i - 1, "b" + i), true));
      assertTrue(ahead.write(group));
      fixture.log("a").markFlushedInWriteAheadLog(i);
    }
    Path segment = fixture.segments("a").get(0);
    byte[] bytes = Files.readAllBytes(segment);
    int second = SegmentLogFixture.entryPositions(segment).get(1);
    Arrays.fill(bytes, second, SegmentLogFixture.entryPositions(segment).get(3), (byte) 0);
    Files.write(segment, bytes);

    Inspection inspection = inspect(directory, "a");

    assertEquals(3, inspection.check().pendingWrites());
    assertTrue(inspection.check().damage().isEmpty(), inspection.check().toString());
    assertEquals(List.of("1=a1"), inspection.entries());
    SegmentLogFixture.damage(segment, second - 8);
    assertEquals(1, inspect(directory, "a").check().damage().orElseThrow().sequenceNr());
  }

  @Test
  void missing_segments_and_an_unreadable_log_checkpoint_are_reported_as_damage()
      throws IOException {
    for (int i = 1; i <= 20; i++) {
      fixture.commit("a", i, "x".repeat(700));
    }
    List<Path> segments = fixture.segments("a");
    Files.delete(segments.get(1));
    DamageReport hole = inspect(directory, "a").check().damage().orElseThrow();
    assertEquals(segments.get(0), hole.file());

    Files.delete(segments.get(0));
    DamageReport start = inspect(directory, "a").check().damage().orElseThrow();
    assertEquals("the previous segment is missing", start.description());
    assertEquals(1, start.sequenceNr());

    fixture.commit("b", 1, "one");
    SegmentLogFixture.delete(fixture.log("b"), 1);
    SegmentLogFixture.damage(directory.resolve("journal/b/marks"), 9);
    assertEquals(
        "marks file is unreadable",
        inspect(directory, "b").check().damage().orElseThrow().description());
  }

  @Test
  void a_segment_of_a_newer_version_is_reported_as_newer() throws IOException {
    fixture.commit("a", 1, "one");
    Path segment = fixture.segments("a").get(0);
    byte[] bytes = Files.readAllBytes(segment);
    ByteBuffer header = ByteBuffer.wrap(bytes).putInt(4, 2);
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, 60);
    header.putInt(60, (int) crc.getValue());
    Files.write(segment, bytes);

    DamageReport damage = inspect(directory, "a").check().damage().orElseThrow();

    assertEquals("a segment of a newer version", damage.description());
    fixture.restart();
    NewerFormatException newer =
        assertThrows(NewerFormatException.class, () -> fixture.log("a").recover());
    assertTrue(newer.getMessage().contains(segment.toString()), newer.getMessage());
  }

  @Test
  void snapshots_are_read_and_damaged_ones_are_reported() throws IOException {
    SnapshotFiles snapshots = new SnapshotFiles(directory.resolve("snapshots"));
    for (int i = 1; i <= 2; i++) {
      SnapshotFiles.Content content = new SnapshotFiles.Content(4, "m", new byte[] {1, 2, 3});
      snapshots.save("s", new SnapshotFiles.Key(i, 1_000 + i), content, () -> {});
    }
    SegmentLogFixture.damage(snapshots.file("s", new SnapshotFiles.Key(2, 1_002)), 41);
    List<StoredSnapshot> found = new ArrayList<>();

    ReadOnlyStorage.open(directory).readSnapshots("s", found::add);

    assertEquals(List.of("s"), ReadOnlyStorage.open(directory).persistenceIds());
    assertEquals(List.of(2L, 1L), found.stream().map(StoredSnapshot::sequenceNr).toList());
    assertEquals(List.of(false, true), found.stream().map(StoredSnapshot::isReadable).toList());
    assertEquals("m", found.get(1).manifest());
    assertEquals(44, found.get(1).size());
  }

  @Test
  void the_check_reports_whether_the_directory_is_in_use_without_locking_it() throws IOException {
    assertEquals(ReadOnlyStorage.UsageState.CLOSED, ReadOnlyStorage.open(directory).usageState());
    try (StorageDirectory held = StorageDirectory.open(directory, OptionalInt.empty())) {
      Map<Path, byte[]> before = contents(directory);
      ReadOnlyStorage looked = ReadOnlyStorage.open(directory);
      if (Files.isReadable(Path.of("/proc/locks"))) {
        assertEquals(ReadOnlyStorage.UsageState.IN_USE, looked.usageState());
      }
      assertEquals(held.directoryId(), looked.identity().directoryId());
      assertEquals(OptionalInt.of(7), looked.identity().brokerId());
      assertSame(before, contents(directory));
    }
    assertEquals(
        ReadOnlyStorage.UsageState.NOT_CLOSED, ReadOnlyStorage.open(directory).usageState());
  }

  @Test
  void a_write_ahead_file_that_lost_flushed_data_is_reported() throws IOException {
    ManualExecutor background = new ManualExecutor();
    Path folder = directory.resolve("ahead");
    WriteAheadLog ahead = new WriteAheadLog(folder.resolve("writer"), 1 << 20, background);
    for (int i = 1; i <= 2; i++) {
      List<UnflushedWrite> group = new ArrayList<>();
      for (String id : List.of("a", "b")) {
        group.add(fixture.log(id).append(fixture.entries(id, i, "event"), true));
      }
      assertTrue(ahead.write(group));
    }
    ahead.close(false);
    assertEquals(Map.of(), ReadOnlyStorage.open(directory).damagedWriteAheadFiles());

    Path file = SegmentLogFixture.segmentsIn(folder.resolve("writer")).get(0);
    SegmentLogFixture.damage(file, 64 + 60);

    assertEquals(Map.of(file, 64L), ReadOnlyStorage.open(directory).damagedWriteAheadFiles());
  }

  @Test
  void a_log_folder_without_its_persistence_id_file_is_reported_and_unrelated_folders_are_ignored()
      throws IOException {
    String longId = "x".repeat(300);
    fixture.commit(longId, 1, "one");
    Path folder = directory.resolve("journal").resolve(LogFolderNames.encode(longId));
    Files.createDirectories(directory.resolve("journal/lost+found"));
    assertEquals(List.of(), ReadOnlyStorage.open(directory).unidentifiedFolders());

    Files.delete(folder.resolve("id"));

    assertEquals(List.of(folder), ReadOnlyStorage.open(directory).unidentifiedFolders());
    assertEquals(List.of(), ReadOnlyStorage.open(directory).persistenceIds());
  }

  @Test
  void a_directory_that_is_not_a_storage_directory_or_has_a_newer_format_is_rejected()
      throws IOException {
    assertThrows(StorageException.class, () -> ReadOnlyStorage.open(parent.resolve("none")));
    Path meta = directory.resolve("meta.properties");
    Files.writeString(
        meta, Files.readString(meta).replaceFirst("format.version=.*", "format.version=99"));

    StorageException newer =
        assertThrows(StorageException.class, () -> ReadOnlyStorage.open(directory));

    assertTrue(newer.getMessage().contains("format version 99"), newer.getMessage());
  }

  @Test
  @Tag("long")
  void reading_while_the_log_is_written_finds_no_damage() throws Exception {
    StorageDirectory held = StorageDirectory.open(directory, OptionalInt.empty());
    Thread writer =
        new Thread(
            () -> {
              try {
                for (int i = 1; i <= 3_000; i++) {
                  fixture.commit("a", i, "-".repeat(i % 600));
                  if (i % 700 == 0) {
                    SegmentLogFixture.delete(fixture.log("a"), i - 300);
                  }
                }
              } catch (IOException e) {
                throw new IllegalStateException(e);
              }
            });
    writer.start();
    int inspections = 0;
    while (writer.isAlive() || inspections == 0) {
      Inspection inspection = inspect(directory, "a");
      assertTrue(inspection.check().damage().isEmpty(), inspection.check().toString());
      if (Files.isReadable(Path.of("/proc/locks"))) {
        assertEquals(0, inspection.check().unfinishedBytes());
      }
      inspections++;
    }
    held.close();
    assertEquals(3_000, inspect(directory, "a").check().highestSequenceNr());
  }

  @Test
  void entries_written_during_the_check_are_not_reported_as_damage() throws Exception {
    AtomicLong written = new AtomicLong(1);
    fixture.commit("a", 1, "first");
    LogCheckResult found =
        ReadOnlyStorage.open(directory)
            .check(
                "a",
                (entry, file, position) -> {
                  while (written.get() < 4) {
                    fixture.commit("a", written.incrementAndGet(), "later");
                  }
                },
                bytes -> {});
    assertEquals(Optional.empty(), found.damage());
  }
}
