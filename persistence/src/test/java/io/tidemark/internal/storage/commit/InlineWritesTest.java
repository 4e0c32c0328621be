package io.tidemark.internal.storage.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes into the page cache on the caller's thread. */
class InlineWritesTest {
  private static final SegmentSizes LARGE = new SegmentSizes(4 << 20, 4 << 20);

  @TempDir Path directory;

  private static GroupCommit commit(SegmentLogRegistry logs) {
    return new GroupCommit(
        logs, new WriteBufferPool(0), FlushPolicy.OS, null, log -> {}, StorageMetrics.NONE);
  }

  /** What a log's file has behind its last entry, which found no space ready. */
  private long preallocatedBytesAfterWrite(String id, int payloadBytes) throws IOException {
    SegmentLogRegistry logs =
        new SegmentLogRegistry(directory, LARGE, 8, StorageMetrics.NONE, Runnable::run);
    EncodedAtomicWrite fills = SegmentLogFixture.encoded(id, 1, "x".repeat(1 << 20));
    EncodedAtomicWrite last = SegmentLogFixture.encoded(id, 2, "x".repeat(payloadBytes));
    long end = SegmentHeader.SIZE + fills.sizeInBytes() + last.sizeInBytes();
    commit(logs).commitInline(List.of(fills, last));
    logs.fileHandles().close();
    return Files.size(SegmentLogFixture.segmentsIn(directory.resolve(id)).get(0)) - end;
  }

  @Test
  void space_is_zero_filled_only_after_small_writes() throws IOException {
    assertThat(preallocatedBytesAfterWrite("small", 5_000)).isGreaterThan(100_000);
    assertEquals(0, preallocatedBytesAfterWrite("medium", 10_000));
  }

  /** An application's actor may persist hundreds of events at once. */
  @Test
  void the_size_limit_for_writing_on_the_callers_thread_applies_to_the_sum_of_a_requests_writes()
      throws IOException {
    SegmentLogRegistry logs =
        new SegmentLogRegistry(directory, LARGE, 8, StorageMetrics.NONE, Runnable::run);
    commit(logs).commitInline(List.of(SegmentLogFixture.encoded("a", 1, "first")));
    EncodedAtomicWrite one = SegmentLogFixture.encoded("a", 2, "x".repeat(1_500_000));
    EncodedAtomicWrite another = SegmentLogFixture.encoded("a", 3, "x".repeat(1_500_000));

    assertTrue(commit(logs).canCommitInline(List.of(one)));
    assertFalse(commit(logs).canCommitInline(List.of(one, another)));
    logs.fileHandles().close();
  }

  @Test
  void an_inline_commit_makes_all_entries_of_an_atomic_write_readable() throws IOException {
    var fixture = new SegmentLogFixture(directory);

    commit(fixture.logs()).commitInline(List.of(fixture.entries("a", 1, "a1", "a2")));

    assertEquals(List.of("1=a1", "2=a2"), fixture.read("a", 1));
    fixture.logs().fileHandles().close();
  }
}
