package io.tidemark.internal.log.repair;

import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The offsets, all of one leader epoch, that a replica has lost to damaged files and requests from
 * other replicas. Only one leader writes in an epoch, so any replica's batch with the same offset
 * and epoch is a copy of the lost one (log matching, Raft §5.3).
 *
 * @param untilOffset the first offset after the range
 * @param isCompacted whether the range is in the compacted part of the log. Each replica groups
 *     these records into different batches, so the first and the last batch may reach beyond the
 *     range
 */
public record MissingRange(long fromOffset, long untilOffset, int epoch, boolean isCompacted) {
  public MissingRange(long fromOffset, long untilOffset, int epoch) {
    this(fromOffset, untilOffset, epoch, false);
  }

  /**
   * Returns whether the batch is intact, has the range's leader epoch and contains its first
   * offset. Unless the range is compacted, the batch must also end within it and have all of its
   * records.
   */
  public boolean beginsWith(RecordBatch batch) {
    return batch.leaderEpoch() == epoch
        && batch.baseOffset() <= fromOffset
        && fromOffset < batch.nextOffset()
        && (isCompacted
            ? fromOffset < untilOffset
            : batch.nextOffset() <= untilOffset && hasAllRecords(batch))
        && batch.checksumMatches();
  }

  /** Returns whether compaction has removed none of the batch's records. */
  private static boolean hasAllRecords(RecordBatch batch) {
    return batch.recordCount() == batch.lastOffsetDelta() + 1;
  }

  /** Returns the part of the range that follows the batch. */
  public MissingRange after(RecordBatch batch) {
    return new MissingRange(batch.nextOffset(), untilOffset, epoch, isCompacted);
  }

  /**
   * Parses another replica's response for this range, and returns its batches up to the first one
   * that is damaged or does not continue the range.
   */
  public ReplacementBatches parseResponse(ByteBuffer response) {
    ByteBuffer in = response.slice();
    boolean hasPass = isCompacted && in.remaining() >= ReplacementBatches.Pass.BYTES;
    ReplacementBatches.Pass pass = hasPass ? ReplacementBatches.Pass.get(in) : null;
    List<RecordBatch> batches = new ArrayList<>();
    try {
      MissingRange rest = this;
      for (RecordBatch batch : RecordBatches.parse(in.slice())) {
        boolean isContiguous = batches.isEmpty() || batch.baseOffset() == rest.fromOffset;
        if (!rest.beginsWith(batch) || !isContiguous) {
          break;
        }
        batches.add(batch);
        rest = rest.after(batch);
      }
    } catch (CorruptRecordException e) {
      return ReplacementBatches.NONE;
    }
    return new ReplacementBatches(batches, pass);
  }
}
