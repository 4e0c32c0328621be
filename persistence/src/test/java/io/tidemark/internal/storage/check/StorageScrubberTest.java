package io.tidemark.internal.storage.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.FileVersionTest;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.repair.QuarantineDirectory;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageScrubberTest {
  private static final String BIG = "x".repeat(700);

  @TempDir Path directory;
  private SegmentLogFixture fixture;
  private SnapshotFiles snapshots;
  private final List<String> damaged = new ArrayList<>();
  private final List<DamageReport> damages = new ArrayList<>();
  private long pausedNanos;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @BeforeEach
  void write() throws IOException {
    fixture = new SegmentLogFixture(directory.resolve("journal"));
    snapshots = new SnapshotFiles(directory.resolve("snapshots"));
    for (String id : List.of("open", "closed", "sound")) {
      for (int i = 1; i <= 20; i++) {
        fixture.commit(id, i, BIG);
      }
      SnapshotFiles.Content content = new SnapshotFiles.Content(1, "m", new byte[] {1, 2, 3});
      snapshots.save(id, new SnapshotFiles.Key(20, 1), content, () -> {});
    }
    fixture.logs().close();
    fixture.restart();
  }

  private StorageScrubber scrubber() {
    return new StorageScrubber(
        fixture.logs(),
        snapshots,
        (id, damage) -> {
          damaged.add(id);
          damages.add(damage);
        },
        nanos -> pausedNanos += nanos);
  }

  private void damage(Path segment) throws IOException {
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(2) + 60);
  }

  @Test
  void damage_is_found_in_old_segments_of_open_and_unopened_logs() throws IOException {
    assertEquals(20, fixture.log("open").recover());
    damage(fixture.segments("open").get(1));
    damage(fixture.segments("closed").get(1));

    scrubber().runPass(Duration.ofDays(7), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of("closed", "open"), damaged);
    assertEquals(fixture.segments("closed").get(1), damages.get(0).file());
    assertEquals(fixture.segments("open").get(1), damages.get(1).file());
    assertTrue(fixture.logs().isInUse("open"));
    assertTrue(!fixture.logs().isInUse("closed"), "opened for nobody");
  }

  @Test
  void damaged_snapshots_are_found() throws IOException {
    Path snapshot = snapshots.file("closed", new SnapshotFiles.Key(20, 1));
    SegmentLogFixture.damage(snapshot, 41);

    scrubber().runPass(Duration.ofDays(7), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of("closed"), damaged);
    assertEquals(snapshot, damages.get(0).file());
  }

  @Test
  void damaged_checkpoint_files_are_found_in_open_and_unopened_logs() throws IOException {
    assertEquals(20, fixture.log("open").recover());
    for (String id : List.of("open", "closed")) {
      SegmentLogFixture.damage(fixture.logs().folder(id).resolve(LogCheckpoint.FILE), 20);
    }

    scrubber().runPass(Duration.ofDays(7), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of("closed", "open"), damaged);
  }

  @Test
  void files_of_a_later_release_are_not_reported_as_damaged_and_the_rest_is_scrubbed()
      throws IOException {
    FileVersionTest.raiseSegmentVersion(fixture.segments("closed").get(1));
    FileVersionTest.raiseCheckpointVersion(
        fixture.logs().folder("open").resolve(LogCheckpoint.FILE));
    Path snapshot = snapshots.file("closed", new SnapshotFiles.Key(20, 1));
    FileVersionTest.raiseSnapshotVersion(snapshot);
    damage(fixture.segments("sound").get(1));

    scrubber().runPass(Duration.ofDays(7), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of("sound"), damaged);
  }

  @Test
  void damage_in_a_log_that_was_quarantined_is_not_reported_for_its_replacement()
      throws IOException {
    fixture.commit("large", 1, "y".repeat(2 << 20));
    fixture.commit("large", 2, BIG);
    assertEquals(1, fixture.read("large", 2).size());
    SegmentLogFixture.damage(fixture.segments("large").get(1), 200);
    QuarantineDirectory quarantine =
        new QuarantineDirectory(directory.resolve("aside"), directory.resolve("snapshots"));

    new StorageScrubber(
            fixture.logs(),
            snapshots,
            (id, damage) -> damaged.add(id),
            nanos -> {
              try {
                quarantine.quarantine(fixture.log("large"));
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            })
        .runPass(Duration.ofDays(7), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of(), damaged);
  }

  @Test
  void a_scrub_pauses_to_spread_its_reads_over_the_scrub_interval() throws IOException {
    for (int i = 1; i <= 4; i++) {
      fixture.commit("large", i, "y".repeat(2 << 20));
    }

    scrubber().runPass(Duration.ofSeconds(100), Files.createTempFile(directory, "scrub", ""), 0);

    double seconds = pausedNanos / 1e9;
    assertThat(seconds).as(seconds + " s").isNotNaN().isGreaterThan(60).isLessThanOrEqualTo(100);
    assertEquals(List.of(), damaged);
  }

  @Test
  void a_deleted_segment_is_reported_as_damage_even_while_its_file_handle_is_open(
      @TempDir Path journal) throws IOException {
    SegmentLogFixture logs = new SegmentLogFixture(journal);
    logs.commit("a", 1, "entry");
    logs.read("a", 1);
    Path file = logs.segments("a").get(0);
    Files.delete(file);
    List<Path> reported = new ArrayList<>();

    new StorageScrubber(
            logs.logs(),
            new SnapshotFiles(journal.resolve("none")),
            (id, it) -> reported.add(it.file()),
            nanos -> {})
        .runPass(Duration.ofSeconds(1), Files.createTempFile(directory, "scrub", ""), 0);

    assertEquals(List.of(file), reported);
  }

  @Test
  void a_node_that_restarts_daily_continues_its_scrub_and_begins_the_next_one_on_time()
      throws IOException {
    fixture.commit("large", 1, "y".repeat(2 << 20));
    fixture.commit("larger", 1, "y".repeat(2 << 20));
    damage(fixture.segments("closed").get(1));
    damage(fixture.segments("sound").get(1));
    Path position = directory.resolve("scrub");
    Duration week = Duration.ofDays(7);
    new StorageScrubber(
            fixture.logs(),
            snapshots,
            (id, damage) -> damaged.add(id),
            nanos -> {
              if (ScrubPosition.read(position, 0).lastCheckedId().equals("large")) {
                throw new CancellationException();
              }
            })
        .runPass(week, position, 0);
    assertEquals(List.of("closed"), damaged);

    for (int day = 1; day < 7; day++) {
      scrubber().runPass(week, position, Duration.ofDays(day).toMillis());
      assertEquals(List.of("closed", "sound"), damaged);
    }

    scrubber().runPass(week, position, week.toMillis());
    assertEquals(List.of("closed", "sound", "closed", "sound"), damaged);
  }
}
