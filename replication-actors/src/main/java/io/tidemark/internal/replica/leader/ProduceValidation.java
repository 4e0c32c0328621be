package io.tidemark.internal.replica.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordTooLargeException;
import io.tidemark.internal.replica.model.ReplicaTopicConfig;
import java.nio.ByteBuffer;

/**
 * The result of checking a produce request's bytes against its topic's rules. It needs no state of
 * the log, so any thread can do it.
 *
 * @param batch the one to append; null when the request is refused
 * @param decompressedBytes the size of its records; after a refusal, the most that was read
 */
public record ProduceValidation(
    RecordBatch batch, ErrorCode error, String reason, int decompressedBytes) {
  public static ProduceValidation of(ByteBuffer batches, ReplicaTopicConfig topic) {
    int[] bytes = {RecordBatches.maxDecompressedBytes(batches.remaining(), topic.maxBatchBytes())};
    try {
      // Count the batches first, so that an invalid request causes no decompression work.
      int count = RecordBatches.list(batches).size();
      if (count > 1) {
        String reason = count + " batches, but a produce request must have exactly 1";
        return new ProduceValidation(null, ErrorCode.INVALID_REQUEST, reason, 0);
      }
      RecordBatch batch =
          RecordBatches.validateProduced(
                  batches, topic.maxBatchBytes(), topic.compaction() != null, it -> bytes[0] = it)
              .get(0);
      return new ProduceValidation(batch, ErrorCode.NONE, "", bytes[0]);
    } catch (RecordTooLargeException e) {
      String remedy =
          "; send less, or raise the topic's max-message-bytes, or Akka's frame size if that is lower";
      return new ProduceValidation(
          null, ErrorCode.MESSAGE_TOO_LARGE, e.getMessage() + remedy, bytes[0]);
    } catch (CorruptRecordException e) {
      return new ProduceValidation(null, e.error(), e.getMessage(), bytes[0]);
    }
  }
}
