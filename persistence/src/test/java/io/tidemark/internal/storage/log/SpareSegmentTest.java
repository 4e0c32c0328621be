package io.tidemark.internal.storage.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.SegmentSizes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SpareSegmentTest {
  private static final String ID = "a";
  private static final String PAYLOAD = "x".repeat(400);

  /** A log is large from its second segment on. */
  private static final SegmentSizes SIZES = new SegmentSizes(4096, 64 * 1024);

  private static final int SECOND_SEGMENT_BYTES = 8192;
  private static final int THIRD_SEGMENT_BYTES = 16 * 1024;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Path journal = disk.path("/journal");
  private final Path folder = journal.resolve(ID);
  private final Path spare = folder.resolve("spare.next");
  private final ManualExecutor background = new ManualExecutor();
  private SegmentLogRegistry logs;
  private long written;

  @BeforeEach
  void open() throws IOException {
    open(background);
  }

  /** As after a kill of the process. */
  private void open(Executor executor) throws IOException {
    logs = new SegmentLogRegistry(journal, SIZES, 8, StorageMetrics.NONE, executor);
    assertEquals(written, logs.log(ID).recover());
  }

  private void write() throws IOException {
    logs.log(ID).append(SegmentLogFixture.encoded(ID, written + 1, PAYLOAD), true);
    written++;
    logs.log(ID).acknowledge(logs.log(ID).flush());
  }

  private List<Path> segments() throws IOException {
    return DurableFiles.list(folder).stream()
        .filter(it -> it.toString().endsWith(SegmentFiles.SUFFIX))
        .toList();
  }

  private void writeUntilSegments(int count) throws IOException {
    while (segments().size() < count) {
      write();
    }
  }

  /** Into the second half of the second segment, with room for more. */
  private void halfFill() throws IOException {
    writeUntilSegments(2);
    int each = SegmentLogFixture.encoded(ID, 1, PAYLOAD).sizeInBytes();
    for (int bytes = SegmentHeader.SIZE + each;
        bytes <= SECOND_SEGMENT_BYTES / 2 + each;
        bytes += each) {
      write();
    }
    assertEquals(2, segments().size());
  }

  private byte[] content(Path file) {
    return disk.files().get(file.toString());
  }

  private void assertAllEntriesReadable() throws IOException {
    List<String> read = new ArrayList<>();
    logs.read(ID, 1, (number, payload) -> read.add(StandardCharsets.UTF_8.decode(payload) + ""));
    assertEquals(written, read.size());
    assertTrue(read.stream().allMatch(PAYLOAD::equals));
  }

  @Test
  void a_spare_segment_is_preallocated_in_the_background_when_a_large_logs_segment_is_half_full()
      throws IOException {
    writeUntilSegments(2);
    background.runAll();
    assertFalse(DurableFiles.exists(spare), "made for a small log, or too early");

    halfFill();
    assertFalse(DurableFiles.exists(spare), "made by the writer");
    background.runAll();

    assertArrayEquals(new byte[THIRD_SEGMENT_BYTES], content(spare));
  }

  @Test
  void rolling_to_a_preallocated_spare_segment_needs_only_a_header_write_and_a_rename()
      throws IOException {
    halfFill();
    background.runAll();
    List<String> touched = new ArrayList<>();
    disk.injectFaults(
        (op, path) -> {
          if (path.toString().endsWith(".seg.next")) {
            touched.add(op.name());
          }
        });

    writeUntilSegments(3);

    assertEquals(List.of("OPEN", "WRITE", "MOVE"), touched);
    assertFalse(DurableFiles.exists(spare));
    assertEquals(THIRD_SEGMENT_BYTES, content(segments().get(2)).length);
    assertAllEntriesReadable();
    writeUntilSegments(4);
    assertAllEntriesReadable();
    open(background);
    assertAllEntriesReadable();
  }

  @Test
  void the_writer_does_not_wait_for_an_unfinished_spare() throws IOException {
    halfFill();
    writeUntilSegments(3);
    assertAllEntriesReadable();

    background.runAll();
    writeUntilSegments(5);

    assertAllEntriesReadable();
    open(background);
    assertAllEntriesReadable();
  }

  @Test
  void a_leftover_spare_is_removed_when_the_log_is_opened() throws IOException {
    halfFill();
    background.runAll();
    assertTrue(DurableFiles.exists(spare));

    open(background);

    assertFalse(DurableFiles.exists(spare));
    assertAllEntriesReadable();
    write();
    background.runAll();
    assertTrue(DurableFiles.exists(spare));
    writeUntilSegments(4);
    assertAllEntriesReadable();
  }

  @Test
  void deleting_all_entries_also_deletes_the_spare_segment() throws IOException {
    halfFill();
    background.runAll();

    SegmentLogFixture.delete(logs.log(ID), written);

    assertFalse(DurableFiles.exists(spare));
    assertEquals(List.of(), segments());
  }

  @Test
  void a_spare_created_while_the_log_is_emptied_is_removed() throws IOException {
    halfFill();
    SegmentLogFixture.delete(logs.log(ID), written);

    background.runAll();

    assertFalse(DurableFiles.exists(spare));
    write();
    assertEquals(1, segments().size());
  }

  @Test
  void the_log_continues_when_no_spare_can_be_created() throws IOException {
    disk.injectFaults(
        (op, path) -> {
          if (path.equals(spare) && op != Op.STAT && op != Op.DELETE) {
            throw new IOException("Input/output error");
          }
        });
    halfFill();
    background.runAll();
    writeUntilSegments(4);

    assertAllEntriesReadable();
    disk.clearFaults();
    open(background);
    assertAllEntriesReadable();
  }

  @Test
  void a_directory_at_the_spare_path_is_not_used_as_a_spare() throws IOException {
    halfFill();
    Files.createDirectory(spare);
    background.runAll();
    writeUntilSegments(4);

    assertAllEntriesReadable();
    open(background);
    assertAllEntriesReadable();
  }

  @Test
  void an_existing_spare_file_with_old_content_is_zeroed_before_use() throws IOException {
    halfFill();
    DurableFiles.replace(
        spare, SegmentLogFixture.encoded(ID, 1, "old".repeat(THIRD_SEGMENT_BYTES)).bytes());

    background.runAll();

    assertArrayEquals(new byte[THIRD_SEGMENT_BYTES], content(spare));
  }

  @Test
  void segments_still_roll_when_the_background_executor_rejects_the_preallocation()
      throws IOException {
    open(
        task -> {
          throw new RejectedExecutionException();
        });
    writeUntilSegments(4);

    assertAllEntriesReadable();
  }

  @Test
  void a_spare_removed_concurrently_does_not_prevent_reopening_a_failed_log() throws IOException {
    halfFill();
    background.runAll();
    Path leftOver = folder.resolve("0.seg.next");
    DurableFiles.openOrCreate(leftOver).close();
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.DELETE && path.equals(leftOver)) {
            Files.delete(spare);
          }
        });

    open(background);

    assertAllEntriesReadable();
  }

  @Test
  void a_log_that_recovers_from_a_write_error_while_a_spare_is_pending_loses_no_entries()
      throws IOException {
    halfFill();
    SegmentLog log = logs.log(ID);
    disk.injectFaults(
        (op, path) -> {
          if (op == Op.WRITE && path.toString().endsWith(SegmentFiles.SUFFIX)) {
            throw new IOException("Input/output error");
          }
        });
    try {
      log.append(SegmentLogFixture.encoded(ID, written + 1, PAYLOAD), true);
    } catch (IOException e) {
      disk.clearFaults();
    }

    assertEquals(written, log.recover());
    // The preallocation that was requested before the failure runs only now.
    background.runAll();
    write();
    background.runAll();
    writeUntilSegments(5);

    assertAllEntriesReadable();
    open(background);
    assertAllEntriesReadable();
  }
}
