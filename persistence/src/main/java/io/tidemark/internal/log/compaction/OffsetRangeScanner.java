package io.tidemark.internal.log.compaction;

import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.List;

/**
 * Reads a range of a log's offsets for compaction, a limited number of bytes at a time. It throws
 * if a batch is missing, because compaction would otherwise rewrite the log without those records
 * and make their loss permanent.
 */
final class OffsetRangeScanner {
  private final long until;
  private final int readBytes;
  private long offset;

  OffsetRangeScanner(long from, long until, int readBytes) {
    this.offset = from;
    this.until = until;
    this.readBytes = readBytes;
  }

  boolean hasEnded() {
    return offset >= until;
  }

  /** Reads the next batches of the range. Returns an empty list at the range's end. */
  List<RecordBatch> next(BatchSource source) {
    if (hasEnded()) {
      return List.of();
    }
    List<RecordBatch> batches =
        RecordBatches.list(RecordBatches.upToGap(source.read(offset, until, readBytes), offset));
    if (batches.isEmpty()) {
      throw new IllegalStateException("the log has no batch for offset " + offset);
    }
    offset = batches.get(batches.size() - 1).nextOffset();
    return batches;
  }
}
