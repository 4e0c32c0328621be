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
  private final long untilOffset;
  private final int readBytes;
  private long nextOffset;

  OffsetRangeScanner(long fromOffset, long untilOffset, int readBytes) {
    this.nextOffset = fromOffset;
    this.untilOffset = untilOffset;
    this.readBytes = readBytes;
  }

  boolean isAtEnd() {
    return nextOffset >= untilOffset;
  }

  /** Reads the next batches of the range. Returns an empty list at the range's end. */
  List<RecordBatch> readNext(BatchSource source) {
    if (isAtEnd()) {
      return List.of();
    }
    List<RecordBatch> batches =
        RecordBatches.parse(
            RecordBatches.upToGap(source.read(nextOffset, untilOffset, readBytes), nextOffset));
    if (batches.isEmpty()) {
      throw new IllegalStateException("the log has no batch for offset " + nextOffset);
    }
    nextOffset = batches.get(batches.size() - 1).nextOffset();
    return batches;
  }
}
