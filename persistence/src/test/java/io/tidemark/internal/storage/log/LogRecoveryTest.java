package io.tidemark.internal.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.internal.storage.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRecoveryTest {
  private static final Path THREAD_IO = Path.of("/proc/thread-self/io");
  private static final String BIG = "x".repeat(700);

  @TempDir Path directory;
  private SegmentLogFixture fixture;

  @BeforeEach
  void open() throws IOException {
    fixture = new SegmentLogFixture(directory);
  }

  private Path onlySegment() throws IOException {
    assertEquals(1, fixture.segments("a").size());
    return fixture.segments("a").get(0);
  }

  @Test
  void a_torn_tail_is_truncated_and_counted() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.write("a", 2, "two");
    Path segment = onlySegment();
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(1) + 60);

    fixture.restart();

    assertEquals(1, fixture.log("a").recover());
    assertThat(fixture.logs().truncatedBytes()).isGreaterThan(0);
    fixture.commit("a", 2, "other");
    assertEquals(List.of("1=one", "2=other"), fixture.read("a", 1));
  }

  @Test
  void an_unwritten_tail_is_not_counted_as_truncated() throws IOException {
    fixture.commit("a", 1, "one");

    fixture.restart();

    assertEquals(1, fixture.log("a").recover());
    assertEquals(0, fixture.logs().truncatedBytes());
  }

  @Test
  void preallocated_zeros_are_read_only_once() throws IOException {
    assumeTrue(Files.isReadable(THREAD_IO), "only Linux counts the bytes that a thread reads");
    int zeros = 4 << 20;
    fixture.commit("a", 1, "one");
    Files.write(onlySegment(), new byte[zeros], StandardOpenOption.APPEND);
    fixture.restart();
    long before = bytesRead();

    assertEquals(1, fixture.log("a").recover());

    assertThat(bytesRead() - before).isLessThan(2L * zeros);
  }

  private static long bytesRead() throws IOException {
    return Long.parseLong(Files.readAllLines(THREAD_IO).get(0).replace("rchar: ", ""));
  }

  @Test
  void entries_after_a_truncation_point_never_reappear() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.write("a", 2, "two");
    fixture.write("a", 3, "old");
    Path segment = onlySegment();
    List<Integer> positions = SegmentLogFixture.entryPositions(segment);
    byte[] before = Files.readAllBytes(segment);
    SegmentLogFixture.damage(segment, positions.get(1) + 60);
    fixture.restart();
    assertEquals(1, fixture.log("a").recover());

    byte[] after = Files.readAllBytes(segment);
    for (int i = positions.get(1); i < after.length; i++) {
      assertEquals(0, after[i], "byte " + i + " of " + before.length);
    }
    fixture.commit("a", 2, "new");
    fixture.restart();

    assertEquals(List.of("1=one", "2=new"), fixture.read("a", 1));
  }

  @Test
  void an_atomic_write_is_kept_whole_or_not_at_all() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.write("a", 2, "two", "three", "four");
    Path segment = onlySegment();
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(3) + 60);

    fixture.restart();

    assertEquals(1, fixture.log("a").recover());
    assertEquals(List.of("1=one"), fixture.read("a", 1));
  }

  @Test
  void damage_before_a_flushed_entry_fails_only_that_log_and_reports_file_and_position()
      throws IOException {
    for (int i = 1; i <= 3; i++) {
      fixture.commit("a", i, "entry");
      fixture.commit("b", i, "entry");
    }
    Path segment = onlySegment();
    int position = SegmentLogFixture.entryPositions(segment).get(1);
    SegmentLogFixture.damage(segment, position + 60);
    byte[] asDamaged = Files.readAllBytes(segment);

    fixture.restart();

    DamagedLogException damaged =
        assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
    assertEquals(segment, damaged.file());
    assertEquals(position, damaged.position());
    assertEquals(2, damaged.sequenceNr());
    assertTrue(
        damaged.getMessage().contains("A replica's log is restored automatically"),
        damaged.getMessage());
    assertEquals(3, fixture.log("b").recover());
    assertEquals(0, Arrays.compare(asDamaged, Files.readAllBytes(segment)));
  }

  @Test
  void damage_in_an_earlier_segment_is_found_when_it_is_read() throws IOException {
    for (int i = 1; i <= 20; i++) {
      fixture.commit("a", i, BIG);
    }
    Path segment = fixture.segments("a").get(1);
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(2) + 60);

    fixture.restart();

    assertEquals(20, fixture.log("a").recover());
    DamagedLogException damaged =
        assertThrows(DamagedLogException.class, () -> fixture.read("a", 1));
    assertEquals(segment, damaged.file());
  }

  @Test
  void reading_a_log_with_a_missing_middle_segment_reports_damage() throws IOException {
    for (int i = 1; i <= 30; i++) {
      fixture.commit("a", i, BIG);
    }
    Files.delete(fixture.segments("a").get(1));

    fixture.restart();

    assertThrows(DamagedLogException.class, () -> fixture.read("a", 1));
  }

  @Test
  void damage_at_the_end_of_a_cleanly_closed_log_is_found_when_it_is_read() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.commit("a", 2, "two");
    fixture.logs().close();
    Path segment = onlySegment();
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(1) + 60);

    fixture.restart();

    assertEquals(2, fixture.log("a").recover());
    assertThrows(DamagedLogException.class, () -> fixture.read("a", 1));
  }

  @Test
  void a_cleanly_closed_log_with_a_missing_tail_is_reported_as_damaged() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.commit("a", 2, "two");
    fixture.logs().close();
    Path segment = onlySegment();
    byte[] bytes = Files.readAllBytes(segment);
    Files.write(segment, Arrays.copyOf(bytes, SegmentLogFixture.entryPositions(segment).get(1)));

    fixture.restart();

    assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "8, false", "8, true"})
  void a_missing_newest_segment_is_damage_after_a_crash(int entries, boolean hasCrashedBefore)
      throws IOException {
    for (int i = 1; i <= entries; i++) {
      fixture.commit("a", i, BIG);
      if (!hasCrashedBefore) {
        fixture.logs().recordNewSegments();
      }
    }
    if (hasCrashedBefore) {
      fixture.restart();
      fixture.log("a").recover();
      fixture.logs().recordNewSegments();
    }
    Files.delete(fixture.segments("a").getLast());

    fixture.restart();

    assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
  }

  @Test
  void recording_new_segments_does_not_bring_back_a_removed_log() throws IOException {
    fixture.commit("a", 1, "one");
    Path folder = fixture.logs().folder("a");
    fixture.logs().remove("a", () -> Files.move(folder, directory.resolve("trash")));

    fixture.logs().recordNewSegments();

    assertThat(folder).doesNotExist();
  }

  @Test
  void recovery_scans_only_entries_after_the_last_checkpoint() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.commit("a", 2, "two");
    fixture.log("a").checkpoint();
    fixture.commit("a", 3, "three");
    Path segment = onlySegment();
    List<Integer> positions = SegmentLogFixture.entryPositions(segment);
    SegmentLogFixture.damage(segment, positions.get(0) + 60);

    fixture.restart();

    assertEquals(3, fixture.log("a").recover());
    assertThrows(DamagedLogException.class, () -> fixture.read("a", 1));
  }

  @Test
  void a_log_with_a_damaged_index_file_recovers_and_is_fully_readable() throws IOException {
    for (int i = 1; i <= 40; i++) {
      fixture.commit("a", i, BIG);
    }
    fixture.log("a").checkpoint();
    List<Path> segments = fixture.segments("a");
    SegmentLogFixture.damage(SegmentFiles.indexFileOf(segments.get(segments.size() - 1)), 40);

    fixture.restart();

    assertEquals(40, fixture.log("a").recover());
    assertEquals(40, fixture.read("a", 1).size());
    assertEquals(1, fixture.read("a", 40).size());
  }

  @Test
  void truncating_an_unflushed_segment_also_removes_later_segments() throws IOException {
    fixture.commit("a", 1, "one");
    for (int i = 2; i <= 8; i++) {
      fixture.write("a", i, BIG);
    }
    assertEquals(2, fixture.segments("a").size());
    Path first = fixture.segments("a").get(0);
    SegmentLogFixture.damage(first, SegmentLogFixture.entryPositions(first).get(2) + 60);

    fixture.restart();

    assertEquals(2, fixture.log("a").recover());
    assertEquals(1, fixture.segments("a").size());
    fixture.commit("a", 3, "three");
    assertEquals(List.of("1=one", "2=" + BIG, "3=three"), fixture.read("a", 1));
  }

  @Test
  void after_a_write_error_the_log_rejects_writes_and_flushes_until_it_is_recovered()
      throws IOException {
    fixture.commit("a", 1, "one");
    Path segment = onlySegment();
    Path movedAway = segment.resolveSibling("moved");
    fixture.logs().fileHandles().evict(segment);
    Files.move(segment, movedAway);
    assertThrows(IOException.class, () -> fixture.write("a", 2, "two"));
    Files.move(movedAway, segment);

    assertThrows(WriteRejectedException.class, () -> fixture.write("a", 2, "two"));
    assertThrows(WriteRejectedException.class, () -> fixture.log("a").flush());

    assertEquals(1, fixture.log("a").recover());
    fixture.commit("a", 2, "two");
    assertEquals(List.of("1=one", "2=two"), fixture.read("a", 1));
  }

  @Test
  void a_log_truncated_to_an_empty_segment_accepts_an_entry_larger_than_that_segment()
      throws IOException {
    fixture.write("a", 1, "lost");
    Path segment = onlySegment();
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(0) + 60);
    fixture.restart();
    assertEquals(0, fixture.log("a").recover());

    fixture.commit("a", 1, BIG.repeat(10));

    assertEquals(List.of("1=" + BIG.repeat(10)), fixture.read("a", 1));
    fixture.restart();
    assertEquals(List.of("1=" + BIG.repeat(10)), fixture.read("a", 1));
  }

  @Test
  void a_crash_while_replacing_an_empty_segment_loses_no_entries() throws IOException {
    fixture.commit("a", 1, "one");
    fixture.write("a", 2, BIG.repeat(10));
    Path second = fixture.segments("a").get(1);
    SegmentLogFixture.damage(second, SegmentLogFixture.entryPositions(second).get(0) + 60);
    fixture.restart();
    assertEquals(1, fixture.log("a").recover());
    fixture.log("a").checkpoint();
    assertEquals(2, fixture.segments("a").size());
    Files.delete(second);

    fixture.restart();

    assertEquals(1, fixture.log("a").recover());
    assertEquals(List.of("1=one"), fixture.read("a", 1));
  }

  @Test
  void recovery_deletes_a_segment_that_reappears_after_all_entries_were_deleted()
      throws IOException {
    for (int i = 1; i <= 20; i++) {
      fixture.commit("a", i, BIG);
    }
    Path oldest = fixture.segments("a").get(0);
    byte[] content = Files.readAllBytes(oldest);
    SegmentLogFixture.delete(fixture.log("a"), 20);
    Files.write(oldest, content);

    fixture.restart();

    assertEquals(20, fixture.log("a").recover());
    assertEquals(List.of(), fixture.segments("a"));
    fixture.commit("a", 21, "next");
    assertEquals(List.of("21=next"), fixture.read("a", 1));
  }

  @Test
  void a_write_whose_flush_failed_is_invisible_to_readers_until_the_log_is_recovered()
      throws IOException {
    fixture.commit("a", 1, "one");
    fixture.write("a", 2, "two");
    Path segment = onlySegment();
    Path movedAway = segment.resolveSibling("moved");
    fixture.logs().fileHandles().evict(segment);
    Files.move(segment, movedAway);
    assertThrows(IOException.class, () -> fixture.log("a").flush());
    Files.move(movedAway, segment);

    assertEquals(List.of("1=one"), fixture.read("a", 1));
    assertThrows(WriteRejectedException.class, () -> fixture.log("a").flush());
    assertThrows(WriteRejectedException.class, () -> fixture.write("a", 3, "three"));

    assertEquals(2, fixture.log("a").recover());
    assertEquals(List.of("1=one", "2=two"), fixture.read("a", 1));
  }
}
