package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.record.RecordTooLargeException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;

/**
 * Finds the records without a key in a batch that a compacted topic has rejected. The Produce
 * response lists their indexes (KIP-467), so that the Kafka client can tell the invalid records
 * from those that it may send again.
 */
final class RecordErrors {
  /**
   * Limits the size of the response, because a small compressed batch can hold very many records.
   */
  private static final int MAX_ERRORS = 10_000;

  private RecordErrors() {}

  /**
   * Returns an entry for each record without a key. The list is empty if the topic is not
   * compacted, or if the batch is corrupt or too large.
   */
  static List<BatchIndexAndErrorMessage> of(ByteBuffer batch, TopicConfig topic) {
    List<BatchIndexAndErrorMessage> errors = new ArrayList<>();
    if (topic.compaction() == null) {
      return errors;
    }
    try {
      RecordReader record =
          RecordBatches.validateProduced(batch, topic.maxMessageBytes()).get(0).reader();
      for (int index = 0; record.next() && errors.size() < MAX_ERRORS; index++) {
        if (!record.hasKey()) {
          errors.add(new BatchIndexAndErrorMessage().setBatchIndex(index));
        }
      }
      return errors;
    } catch (CorruptRecordException | RecordTooLargeException unreadableBatch) {
      return List.of();
    }
  }
}
