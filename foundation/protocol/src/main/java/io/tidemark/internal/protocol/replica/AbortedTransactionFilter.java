package io.tidemark.internal.protocol.replica;

import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Hides the records of aborted transactions from {@code read_committed} consumers (KIP-98). These
 * records stay in the log, so the replica lists the aborted transactions in its fetch response, and
 * the client skips their batches ({@link #dropAborted}).
 */
public final class AbortedTransactionFilter {
  private AbortedTransactionFilter() {}

  /**
   * Returns the batches of a fetch response, without transaction markers and without the batches of
   * the given aborted transactions.
   */
  public static List<RecordBatch> dropAborted(
      List<RecordBatch> batches, List<AbortedTransaction> abortedTransactions) {
    List<AbortedTransaction> awaitingMarker = new ArrayList<>(abortedTransactions);
    List<RecordBatch> visible = new ArrayList<>(batches.size());
    for (RecordBatch batch : batches) {
      if (batch.isControl()) {
        // The marker ends the aborted transaction, so the producer's later batches are visible
        // again.
        awaitingMarker.removeIf(it -> contains(it, batch));
      } else if (awaitingMarker.isEmpty()
          || awaitingMarker.stream().noneMatch(it -> contains(it, batch))) {
        visible.add(batch);
      }
    }
    return visible;
  }

  /**
   * Returns whether the batch comes from the transaction's producer, and is not older than the
   * transaction.
   */
  private static boolean contains(AbortedTransaction aborted, RecordBatch batch) {
    return aborted.producerId() == batch.producerId()
        && aborted.firstOffset() <= batch.baseOffset();
  }
}
