package io.tidemark.internal.log.repair;

import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The record batches that another replica has supplied to repair a {@link MissingRange} of a
 * damaged log.
 *
 * @param pass how far the supplier has compacted its log, which decides whether the batches are
 *     usable; null if the range is not compacted
 */
public record ReplacementBatches(List<RecordBatch> batches, @Nullable Pass pass) {
  public static final ReplacementBatches NONE = new ReplacementBatches(List.of(), null);

  /**
   * The facts of the supplier's {@link CompactedRange} that the receiver needs.
   *
   * @param lastEpoch the leader epoch of the last record below the cleaned high watermark
   */
  public record Pass(
      long firstDirtyOffset, long highWatermark, int lastEpoch, long tombstonesRemovedBelow) {
    /** The encoded size in the supplier's response, where these fields precede the batches. */
    public static final int BYTES = 3 * Long.BYTES + Integer.BYTES;

    /** Describes the last compaction pass of the log that supplies the batches. */
    public static Pass of(LogState log) {
      CompactedRange range = log.compaction().range();
      return new Pass(
          range.firstDirtyOffset(),
          range.highWatermark(),
          log.epochs().epochAt(range.highWatermark() - 1),
          range.tombstonesRemovedBelow());
    }

    public byte[] encode() {
      ByteBuffer out = ByteBuffer.allocate(BYTES).putLong(firstDirtyOffset).putLong(highWatermark);
      return out.putInt(lastEpoch).putLong(tombstonesRemovedBelow).array();
    }

    static Pass get(ByteBuffer in) {
      return new Pass(in.getLong(), in.getLong(), in.getInt(), in.getLong());
    }
  }

  public boolean isEmpty() {
    return batches.isEmpty();
  }
}
