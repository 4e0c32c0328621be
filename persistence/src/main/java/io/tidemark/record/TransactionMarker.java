package io.tidemark.record;

import io.tidemark.common.Compression;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The control record that ends a producer's transaction in one partition (KIP-98).
 *
 * @param commit false for an abort
 * @param coordinatorEpoch leader epoch of the transaction coordinator that sent it
 */
public record TransactionMarker(
    long producerId, short producerEpoch, boolean commit, int coordinatorEpoch) {
  private static final short VERSION = 0;
  private static final short ABORT = 0;
  private static final short COMMIT = 1;

  /** Reads the marker of a transactional control batch. */
  public static TransactionMarker of(RecordBatch batch) {
    Record record = batch.records().get(0);
    return new TransactionMarker(
        batch.producerId(),
        batch.producerEpoch(),
        record.key().slice().getShort(Short.BYTES) == COMMIT,
        record.value().slice().getInt(Short.BYTES));
  }

  /**
   * Creates a batch in Kafka's format. The leader sets its offset and epoch.
   *
   * @param timestamp ms since the epoch
   */
  public RecordBatch batch(long timestamp) {
    ByteBuffer key = ByteBuffer.allocate(4).putShort(VERSION).putShort(commit ? COMMIT : ABORT);
    ByteBuffer value = ByteBuffer.allocate(6).putShort(VERSION).putInt(coordinatorEpoch);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 96);
    builder.producer(producerId, producerEpoch, BatchLayout.NO_SEQUENCE);
    builder.append(timestamp, key.flip(), value.flip(), List.of());
    return RecordBatch.at(
        builder.build(0, -1, BatchLayout.CONTROL_BIT | BatchLayout.TRANSACTIONAL_BIT), 0);
  }
}
