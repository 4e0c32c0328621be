package io.tidemark.internal.log.read;

import io.tidemark.internal.record.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The batches of a small range of a segment file, which were read with one disk access. A reader
 * keeps them while it needs neighbouring records, such as the events of a busy entity.
 */
@FunctionalInterface
public interface LoadedBlock {
  LoadedBlock EMPTY = _ -> null;

  /**
   * Returns the batch that the log has at the searched offset, or null if this block does not have
   * it intact. Of a large batch, it may return only the records around the offset.
   */
  @Nullable RecordBatch find(OffsetSearch search);
}
