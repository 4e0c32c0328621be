package io.tidemark.internal.inspect;

import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.record.RecordBatch;

/**
 * Verifies the output of log compaction while a log's files are inspected, as by {@code tidemark
 * log verify}. Each compaction pass writes the surviving batches to the journal as new events.
 * These batches must be readable and cover the pass's offsets without a gap, or records have been
 * lost.
 */
final class CompactionPassCheck {
  private static final long NONE = -1;

  /** Whether the pass's first event was seen. If not, its first batches may have been deleted. */
  private boolean hasSeenStart;

  private long first = NONE;
  private long next = NONE;

  /**
   * Checks the log's next event, and ignores it unless it belongs to a compaction pass.
   *
   * @throws IllegalStateException if the compacted batches have a gap
   */
  void accept(LogEvent event) {
    if (event instanceof LogEvent.CleaningStarted) {
      hasSeenStart = true;
      first = NONE;
      next = NONE;
    } else if (event instanceof LogEvent.BatchesCleaned cleaned) {
      cleaned.content().list().forEach(this::accept);
      if (cleaned.completed() != null) {
        requireCovered(cleaned.completed());
      }
    }
  }

  private void accept(RecordBatch batch) {
    batch.validate();
    // Decode the records too, because compaction wrote them and no leader has validated them.
    batch.records();
    if (next != NONE && batch.baseOffset() != next) {
      throw new IllegalStateException(
          "a cleaned batch begins at offset %s instead of %s".formatted(batch.baseOffset(), next));
    }
    if (first == NONE) {
first = batch.baseOffset();
}
    next = batch.nextOffset();
  }

  /** Throws unless the batches of a completed pass cover the offsets that the pass claims to have compacted. */
  private void requireCovered(CleanedRange range) {
    boolean isCovered;
if (next == NONE) {
isCovered = !hasSeenStart || range.start() >= range.end();
} else {
isCovered = next == range.end() && (!hasSeenStart || first <= range.start());
}
    if (!isCovered) {
      throw new IllegalStateException(
          "the cleaned batches do not cover the offsets %s to %s of their pass"
              .formatted(range.start(), range.end() - 1));
    }
  }
}
