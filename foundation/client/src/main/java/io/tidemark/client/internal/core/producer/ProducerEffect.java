package io.tidemark.client.internal.core.producer;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import java.util.List;

/**
 * An action that {@link ProducerCore} asks the producer's actor to perform: sending a request, or
 * reporting the result of records or of a flush.
 */
public sealed interface ProducerEffect {

  /**
   * Sends the request to the broker that leads the partition. The response has the same request ID.
   */
  record SendBatch(long requestId, int leaderId, ProduceRequest request)
      implements ProducerEffect {}

  record RequestMetadata() implements ProducerEffect {}

  record RequestProducerId(long requestId) implements ProducerEffect {}

  /**
   * Records with the same result.
   *
   * @param callbacks the callbacks in the order of the records
   * @param reservedBytes total memory of the records in the producer's buffer
   * @param charges what to credit to the destinations' accounts. The last part of a split batch has
   *     the charges of the whole batch
   */
  record CompletedRecords(List<Object> callbacks, long reservedBytes, List<BufferCharge> charges) {}

  /**
   * Consecutive records that were written.
   *
   * @param baseOffset offset of the first record; −1 when unknown, as with acks=0
   * @param batchBytes size of the records' batch, after compression
   * @param createdAt when the core received the batch's first record
   */
  record Succeeded(
      CompletedRecords records, int partition, long baseOffset, int batchBytes, long createdAt)
      implements ProducerEffect {
    /** Returns the offset of the record at this index, or −1 if the offsets are unknown. */
    public long offset(int index) {
      return baseOffset < 0 ? -1 : baseOffset + index;
    }
  }

  record Failed(
      CompletedRecords records, ErrorCode error, int partition, boolean mayBeWritten, String reason)
      implements ProducerEffect {}

  /** All records that were sent before the flush have a result. */
  record Flushed(long token) implements ProducerEffect {}
}
