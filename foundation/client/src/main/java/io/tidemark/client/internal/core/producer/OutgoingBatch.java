package io.tidemark.client.internal.core.producer;

import io.tidemark.client.internal.core.producer.ProducerEffect.CompletedRecords;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of records that a producer is filling or sending to one partition, together with the
 * records' callbacks and the number of send attempts. Once the batch has been sent, its bytes do
 * not change until the producer knows whether it was written.
 */
final class OutgoingBatch {
  private final List<Object> callbacks;
  private long reservedBytes;
  final long createdAt;

  /** The records that have been added so far, or null once the batch is sealed. */
  private @Nullable RecordBatchBuilder builder;

  /** The encoded batch, or null until the batch is sealed. */
  private @Nullable ByteBuffer bytes;

  private long latestRequestId = -1;

  /** How often the batch has been sent. Any of these attempts may have written it. */
  private int attempts;

  private long lastSentAt;

  /** The base offset; −1 until it is known. */
  private long baseOffset = -1;

  private boolean isCompleted;
  private boolean isPartitionedByKey;

  OutgoingBatch(RecordBatchBuilder builder, int expectedRecords, long createdAt) {
    this.builder = builder;
    this.callbacks = new ArrayList<>(expectedRecords);
    this.createdAt = createdAt;
  }

  /** Creates a sealed batch for one record that is already encoded. */
  OutgoingBatch(OutgoingRecord record, ByteBuffer encoded, long createdAt) {
    this.bytes = encoded;
    this.callbacks = new ArrayList<>(1);
    this.createdAt = createdAt;
    track(record);
  }

  void add(OutgoingRecord record) {
    builder().append(record.timestamp, record.key, record.value, record.headers);
    track(record);
  }

  private void track(OutgoingRecord record) {
    callbacks.add(record.callback);
    reservedBytes += record.bytes;
    isPartitionedByKey |= record.partition < 0 && record.key != null;
  }

  /** Returns whether a record is in this batch because of its key's hash. */
  boolean isPartitionedByKey() {
    return isPartitionedByKey;
  }

  /** Returns the builder of a batch that is still being filled. */
  RecordBatchBuilder builder() {
    if (builder == null) {
      throw new IllegalStateException("a sealed batch cannot be changed");
    }
    return builder;
  }

  /** Returns whether the records are encoded, so that no record can be added. */
  boolean isSealed() {
    return builder == null;
  }

  /**
   * Encodes the batch for sending, after which no record can be added.
   *
   * @param producerId −1 for a batch without sequence numbers, like the epoch and the sequence
   */
  void seal(long producerId, short epoch, int baseSequence, boolean isTransactional) {
    if (builder == null) {
      bytes =
          RecordBatch.at(bytes(), 0)
              .copyForProducer(producerId, epoch, baseSequence, isTransactional);
      return;
    }
    builder.setProducer(producerId, epoch, baseSequence);
    bytes = isTransactional ? builder.buildTransactional() : builder.build(0, -1);
    builder = null;
  }

  ByteBuffer bytes() {
    if (bytes == null) {
      throw new IllegalStateException("a batch is sealed before it is sent");
    }
    return bytes;
  }

  /** Records that the batch is being sent in the request with this ID. */
  void recordAttempt(long requestId, long now) {
    latestRequestId = requestId;
    lastSentAt = now;
    attempts++;
  }

  long latestRequestId() {
    return latestRequestId;
  }

  int attempts() {
    return attempts;
  }

  long lastSentAt() {
    return lastSentAt;
  }

  /** Records that the leader has acknowledged the batch at this base offset. */
  void markWritten(long assignedOffset) {
    baseOffset = assignedOffset;
  }

  long baseOffset() {
    return baseOffset;
  }

  boolean isWritten() {
    return baseOffset >= 0;
  }

  int recordCount() {
    return callbacks.size();
  }

  /**
   * Marks the batch as having its final result, and returns its records' callbacks and reserved
   * memory.
   */
  CompletedRecords complete() {
    isCompleted = true;
    return new CompletedRecords(callbacks, reservedBytes);
  }

  boolean isCompleted() {
    return isCompleted;
  }
}
