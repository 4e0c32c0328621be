package io.tidemark.log;

import io.tidemark.record.CorruptRecordException;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Records that a log has lost. Only one leader wrote in an epoch, so every replica's batch with one
 * of these offsets and this epoch is the lost one (log matching, Raft §5.3).
 *
 * @param until the first offset after the range
 */
public record MissingRange(long from, long until, int epoch) {
  /** Returns whether this is the first batch of the range. */
  public boolean beginsWith(RecordBatch batch) {
    return batch.leaderEpoch() == epoch
        && batch.baseOffset() <= from
        && from < batch.nextOffset()
        && batch.nextOffset() <= until
        // A cleaner has not removed any of its records.
        && batch.recordCount() == batch.lastOffsetDelta() + 1
        && batch.checksumMatches();
  }

  /** The rest of the range. */
  public MissingRange after(RecordBatch first) {
    return new MissingRange(first.nextOffset(), until, epoch);
  }

  /** The batches in another replica's answer, up to the first that is damaged or misplaced. */
  public List<RecordBatch> batchesIn(ByteBuffer answer) {
    List<RecordBatch> found = new ArrayList<>();
    try {
      MissingRange rest = this;
      for (RecordBatch batch : RecordBatches.list(answer)) {
        if (!rest.beginsWith(batch) || !found.isEmpty() && batch.baseOffset() != rest.from) {
          break;
        }
        found.add(batch);
        rest = rest.after(batch);
      }
    } catch (CorruptRecordException e) {
      return List.of();
    }
    return found;
  }
}
