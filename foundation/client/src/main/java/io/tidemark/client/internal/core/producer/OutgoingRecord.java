package io.tidemark.client.internal.core.producer;

import io.tidemark.client.internal.core.producer.ProducerEffect.CompletedRecords;
import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.SingleRecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized record on its way from a producer's {@code send} method to a record batch. The batch
 * copies the record's bytes and keeps its callback, so this object can be garbage-collected before
 * the record is acknowledged.
 */
public final class OutgoingRecord extends SendQueueItem {
  public final int partition;
  final long timestamp;
  final @Nullable ByteBuffer key;
  final @Nullable ByteBuffer value;
  final List<Header> headers;
  public final Object callback;

  /**
   * Maximum size of a batch with only this record. The record uses this much of the producer's
   * buffer until its callback has been called.
   */
  public final int bytes;

  /** The account that is charged with {@link #bytes}; see {@link BufferCharge}. */
  private int bufferAccount;

  /** The key's hash, which the partitioner computes only once; 0 until then. */
  int keyHash;

  /**
   * Creates a record, and computes how much buffer memory it needs.
   *
   * @param partition the target partition, or −1 to let the partitioner choose
   * @param callback an opaque object that the core hands back with the record's result
   */
  public OutgoingRecord(
      int partition,
      long timestamp,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      Object callback) {
    this.partition = partition;
    this.timestamp = timestamp;
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.callback = callback;
    this.bytes = RecordBatchBuilder.maxBytesForRecord(key, value, headers);
  }

  /** Notes the account that was charged. Call it before the record is passed to another thread. */
  public void setBufferAccount(int account) {
    bufferAccount = account;
  }

  int bufferAccount() {
    return bufferAccount;
  }

  /** Returns this record as the only one that has a certain result. */
  public CompletedRecords completeAlone() {
    return new CompletedRecords(
        List.of(callback), bytes, List.of(new BufferCharge(bufferAccount, bytes)));
  }

  /** Returns a batch with only this record, or null if the record cannot meet the size limit. */
  @Nullable ByteBuffer encodeAlone(Compression compression, int maxBatchBytes) {
    return SingleRecordBatches.encode(
        new Record(0, timestamp, key, value, headers), compression, maxBatchBytes);
  }
}
