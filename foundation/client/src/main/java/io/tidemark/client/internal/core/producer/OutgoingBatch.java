package io.tidemark.client.internal.core.producer;

import io.tidemark.client.internal.core.producer.ProducerEffect.Settled;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of records that a producer is filling or sending to one partition, together with the
 * records' callbacks and the number of send attempts. Once the batch has been sent, its bytes do
 * not change until the producer knows whether it was written.
 */
final class OutgoingBatch {
  private final List<Object> callbacks;
  private long reservedBytes;
  final long createdAt;
  RecordBatchBuilder builder;
  ByteBuffer bytes;
  long latestRequestId = -1;

  /** Number of sends. The results of earlier attempts are unknown. */
  int attempts;

  long sentAt;

  /** The base offset; −1 until it is known. */
  long offset = -1;

  private boolean settled;

  OutgoingBatch(RecordBatchBuilder builder, int expectedRecords, long createdAt) {
    this.builder = builder;
    this.callbacks = new ArrayList<>(expectedRecords);
    this.createdAt = createdAt;
  }

  void add(OutgoingRecord record) {
    builder.append(record.timestamp, record.key, record.value, record.headers);
    callbacks.add(record.callback);
    reservedBytes += record.bytes;
  }

  boolean isWritten() {
    return offset >= 0;
  }

  int count() {
    return callbacks.size();
  }

  /** Returns the callbacks of its records. Called when the result is known. */
  Settled settle() {
    settled = true;
    return new Settled(callbacks, reservedBytes);
  }

  boolean isSettled() {
    return settled;
  }
}
