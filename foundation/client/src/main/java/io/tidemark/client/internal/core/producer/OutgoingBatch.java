package io.tidemark.client.internal.core.producer;

import io.tidemark.client.internal.core.producer.ProducerEffect.CompletedRecords;
import io.tidemark.common.Compression;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A batch of records that a producer is filling or sending to one partition, together with the
 * records' callbacks and the number of send attempts. Bytes that have been sent are never modified,
 * because a request may still use them. A batch that is split or gets new sequence numbers is
 * encoded again.
 */
final class OutgoingBatch {
  private final List<Object> callbacks;
  private long reservedBytes;
  final long createdAt;

  /** The account of the first record, which nearly all records share. */
  private int mainAccount;

  private long mainAccountBytes;

  /** The charges of records with another account, such as those from before the topic's lookup. */
  private final Map<Integer, Long> otherCharges = new HashMap<>();

  /** The records that have been added so far, or null once the batch is sealed. */
  private @Nullable RecordBatchBuilder builder;

  /** The encoded batch, or null until the batch is sealed. */
  private @Nullable ByteBuffer bytes;

  private long latestRequestId = -1;

  /** How often the batch's current bytes have been sent. */
  private int attempts;

  /** The number of attempts that no leader has certainly rejected. */
  private int unresolvedAttempts;

  private long lastSentAt;

  /** The base offset; −1 until it is known. */
  private long baseOffset = -1;

  private boolean isCompleted;
  private boolean followsInvalidRecord;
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

  private OutgoingBatch(List<Object> callbacks, long createdAt) {
    this.callbacks = new ArrayList<>(callbacks);
    this.createdAt = createdAt;
  }

  void add(OutgoingRecord record) {
    builder().append(record.timestamp, record.key, record.value, record.headers);
    track(record);
  }

  private void track(OutgoingRecord record) {
    if (callbacks.isEmpty()) {
      mainAccount = record.bufferAccount();
    }
    if (record.bufferAccount() == mainAccount) {
      mainAccountBytes += record.bytes;
    } else {
      otherCharges.merge(record.bufferAccount(), (long) record.bytes, Long::sum);
    }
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
    forgetAttempts();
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

  /**
   * Moves the first records of this sealed batch into a new batch. All records keep their sequence
   * numbers. This object keeps the last records, because a flush may be waiting for it.
   */
  OutgoingBatch splitOff(int count, Compression compression) {
    RecordBatch whole = RecordBatch.at(bytes(), 0);
    List<Record> records = whole.records();
    OutgoingBatch first = new OutgoingBatch(callbacks.subList(0, count), createdAt);
    first.isPartitionedByKey = isPartitionedByKey;
    first.reservedBytes = reservedBytes * count / records.size();
    first.bytes = encodePart(whole, records.subList(0, count), compression);
    callbacks.subList(0, count).clear();
    reservedBytes -= first.reservedBytes;
    bytes = encodePart(whole, records.subList(count, records.size()), compression);
    forgetAttempts();
    return first;
  }

  private static ByteBuffer encodePart(
      RecordBatch whole, List<Record> part, Compression compression) {
    int expectedBytes = (int) ((long) whole.sizeInBytes() * part.size() / whole.recordCount());
    RecordBatchBuilder encoder = new RecordBatchBuilder(compression, expectedBytes);
    part.forEach(it -> encoder.append(it.timestamp(), it.key(), it.value(), it.headers()));
    if (whole.hasProducerId()) {
      // A producer's batch has the base offset 0, so a record's offset is its index.
      int sequence = (int) ((whole.baseSequence() + part.getFirst().offset()) & Integer.MAX_VALUE);
      encoder.setProducer(whole.producerId(), whole.producerEpoch(), sequence);
    }
    return whole.isTransactional() ? encoder.buildTransactional() : encoder.build(0, -1);
  }

  private void forgetAttempts() {
    attempts = 0;
    unresolvedAttempts = 0;
  }

  int baseSequence() {
    return RecordBatch.at(bytes(), 0).baseSequence();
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
    unresolvedAttempts++;
  }

  /** Records that one of the attempts has certainly not written the batch. */
  void recordRejection() {
    unresolvedAttempts--;
  }

  /** Returns whether an attempt may have written the batch, or may still write it. */
  boolean hasUnresolvedAttempts() {
    return unresolvedAttempts > 0;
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

  /** Records that this batch must be sent again, because an earlier record was invalid. */
  void markFollowsInvalidRecord() {
    followsInvalidRecord = true;
  }

  boolean followsInvalidRecord() {
    return followsInvalidRecord;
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
    List<BufferCharge> charges = new ArrayList<>(1 + otherCharges.size());
    charges.add(new BufferCharge(mainAccount, mainAccountBytes));
    otherCharges.forEach((account, amount) -> charges.add(new BufferCharge(account, amount)));
    return new CompletedRecords(callbacks, reservedBytes, charges);
  }

  boolean isCompleted() {
    return isCompleted;
  }
}
