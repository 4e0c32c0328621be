package io.tidemark.quorum;

import io.tidemark.log.LogEvent.BatchesAppended;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import io.tidemark.replica.GatheredBatches;
import io.tidemark.replica.LogWriter;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A leader's appends. They are collected while the disk is busy, then stamped with their offsets
 * and written as one event.
 */
final class Appends {
  private final LogWriter writer;
  private final GatheredBatches gathered;
  private long endOffset;

  /**
   * @param endOffset offset of the first append, after everything that the writer already has
   */
  Appends(int epoch, LogWriter writer, long endOffset) {
    this.writer = writer;
    this.gathered = new GatheredBatches(epoch);
    this.endOffset = endOffset;
  }

  /** The log end offset including all appends, durable or not. */
  long endOffset() {
    return endOffset;
  }

  void append(ByteBuffer batches, long highWatermark, QuorumStep step) {
    List<RecordBatch> all = RecordBatches.list(batches.duplicate());
    if (all.isEmpty()) {
      return;
    }
    gathered.add(batches, false, endOffset);
    for (RecordBatch batch : all) {
      endOffset += batch.lastOffsetDelta() + 1L;
    }
    flush(highWatermark, step);
  }

  /**
   * Writes the collected appends if the disk is free. Otherwise they wait, together with further
   * appends.
   */
  void flush(long highWatermark, QuorumStep step) {
    if (writer.isBusy() || gathered.isEmpty()) {
      return;
    }
    ByteBuffer event = gathered.take();
    step.replicate(out -> writer.write(new BatchesAppended(event, highWatermark), out));
  }
}
