package io.tidemark.internal.quorum.leader;

import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.leader.PendingBatches;
import java.nio.ByteBuffer;

/**
 * Batches the quorum leader's appends to the metadata log, so that they share disk flushes. Appends
 * that arrive while a write is in progress get their offsets and are then written together.
 */
final class QuorumAppendBuffer {
  private final LogWriter writer;
  private final PendingBatches pendingBatches;

  /**
   * Creates an empty buffer for the leader of this epoch.
   *
   * @param endOffset offset of the first append, after everything that the writer already has
   */
  QuorumAppendBuffer(int epoch, LogWriter writer, long endOffset) {
    this.writer = writer;
    this.pendingBatches = new PendingBatches(epoch, endOffset);
  }

  /** Returns the log end offset, including the appends that are not durable yet. */
  long endOffset() {
    return pendingBatches.endOffset();
  }

  void append(ByteBuffer batches, long highWatermark, QuorumStep step) {
    RecordBatches.parse(batches).forEach(pendingBatches::add);
    maybeWrite(highWatermark, step);
  }

  /**
   * Writes the collected appends if the disk is free. Otherwise they wait, together with further
   * appends.
   */
  void maybeWrite(long highWatermark, QuorumStep step) {
    if (writer.isBusy() || pendingBatches.isEmpty()) {
      return;
    }
    ParsedBatches batches = pendingBatches.drainNextWrite();
    step.replicate(out -> writer.write(new BatchesAppended(batches, highWatermark), out));
  }
}
