package io.tidemark.internal.inspect;

import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.record.RecordBatch;

/**
 * Verifies the output of log compaction while a log's files are inspected, as by {@code tidemark
 * log verify}. Each compaction pass writes the surviving batches to the journal as new events.
 * These batches must be readable and cover the pass's offsets without a gap, or records have been
 * lost.
 */
final class CompactionPassCheck {
  private static final long NO_OFFSET = -1;

  /** Whether the pass's first event was seen. If not, its first batches may have been deleted. */
  private boolean hasSeenStart;

  private long firstOffset = NO_OFFSET;
  private long nextOffset = NO_OFFSET;

  /**
   * Checks the log's next event, and ignores it unless it belongs to a compaction pass.
   *
   * @throws IllegalStateException if the compacted batches have a gap
   */
  void check(LogEvent event) {
    if (event instanceof LogEvent.CompactionStarted) {
      hasSeenStart = true;
      firstOffset = NO_OFFSET;
      nextOffset = NO_OFFSET;
    } else if (event instanceof LogEvent.BatchesCompacted compacted) {
      compacted.content().list().forEach(this::check);
      if (compacted.completedRange() != null) {
        requireCovered(compacted.completedRange());
      }
    }
  }

  private void check(RecordBatch batch) {
    batch.validate();
    // Decode the records too, because compaction wrote them and no leader has validated them.
    batch.records();
    if (nextOffset != NO_OFFSET && batch.baseOffset() != nextOffset) {
      throw new IllegalStateException(
          "a cleaned batch begins at offset %s instead of %s"
              .formatted(batch.baseOffset(), nextOffset));
    }
    if (firstOffset == NO_OFFSET) {
      firstOffset = batch.baseOffset();
    }
    nextOffset = batch.nextOffset();
  }

  /**
   * Throws unless the batches of a completed pass cover the offsets that the pass claims to have
   * compacted.
   */
  private void requireCovered(CompactedRange range) {
    boolean isCovered;
    if (nextOffset == NO_OFFSET) {
      isCovered = !hasSeenStart || range.startOffset() >= range.endOffset();
    } else {
      isCovered =
          nextOffset == range.endOffset() && (!hasSeenStart || firstOffset <= range.startOffset());
    }
    if (!isCovered) {
      throw new IllegalStateException(
          "the cleaned batches do not cover the offsets %s to %s of their pass"
              .formatted(range.startOffset(), range.endOffset() - 1));
    }
  }
}
