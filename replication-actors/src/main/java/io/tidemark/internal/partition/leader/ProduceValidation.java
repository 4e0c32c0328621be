package io.tidemark.internal.partition.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordTooLargeException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking that a produce request contains exactly one well-formed record batch that
 * meets the topic's rules, such as its size limit. The check does not depend on the log, so it can
 * run on a network thread instead of delaying the replica's actor.
 *
 * @param batch the record batch to append; null if the request is rejected
 * @param decompressedBytes the uncompressed size of the batch's records. For a rejected request, it
 *     is an upper bound on the bytes that were decompressed
 */
public record ProduceValidation(
    @Nullable RecordBatch batch, ErrorCode error, String reason, int decompressedBytes) {
  /** Validates the bytes of a produce request against the topic's rules. */
  public static ProduceValidation of(ByteBuffer batches, ReplicaTopicConfig topic) {
    int[] bytes = {RecordBatches.maxDecompressedBytes(batches.remaining(), topic.maxBatchBytes())};
    try {
      // Count the batches first, so that an invalid request causes no decompression work.
      int count = RecordBatches.parse(batches).size();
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
          "; send less, or raise the topic's max-message-bytes, or tidemark.max-frame-size if that is lower";
      return new ProduceValidation(
          null, ErrorCode.MESSAGE_TOO_LARGE, e.getMessage() + remedy, bytes[0]);
    } catch (CorruptRecordException e) {
      return new ProduceValidation(null, e.error(), e.getMessage(), bytes[0]);
    }
  }
}
