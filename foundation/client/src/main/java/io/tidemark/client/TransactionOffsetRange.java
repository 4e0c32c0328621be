package io.tidemark.client;

import akka.Done;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the consumed offsets that a transaction commits for one partition continue those of
 * the previous transaction, in order and without a gap. Committing an offset marks all earlier
 * records as processed, so a dropped or reordered message would break exactly-once processing.
 */
final class TransactionOffsetRange {
  private final PartitionOffset first;
  private PartitionOffset last;
  private @Nullable PartitionOffset firstOutOfOrder;

  TransactionOffsetRange(PartitionOffset first) {
    this.first = first;
    this.last = first;
  }

  void add(PartitionOffset next) {
    if (firstOutOfOrder == null
        && next.sequenceNumber != last.sequenceNumber
        && next.sequenceNumber != last.sequenceNumber + 1) {
      firstOutOfOrder = next;
    }
    last = next;
  }

  /**
   * Returns why these offsets must not be committed, or null if they may be. Call this method only
   * after the previous transaction has ended.
   */
  @Nullable RuntimeException findOrderViolation() {
    PartitionOffset outOfOrder = first.followsLastCommitted() ? firstOutOfOrder : first;
    if (outOfOrder == null) {
      return null;
    }
    return new IllegalStateException(
        "offset %s does not follow the one sent before it, so a commit would skip or repeat records. Send each message's offset once, in order. To filter a message out, use message.produce(List.of()) or ProducerMessage.passThrough"
            .formatted(outOfOrder));
  }

  /**
   * Returns a stage that completes when the consumer's own commit of an earlier position can no
   * longer overwrite these offsets.
   */
  CompletionStage<Done> prepareCommit() {
    return last.skippedRecords.yieldToTransaction(last.sequenceNumber);
  }

  void markCommitted() {
    last.markCommitted();
  }
}
