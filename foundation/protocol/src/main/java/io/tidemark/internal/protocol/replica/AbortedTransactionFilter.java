package io.tidemark.internal.protocol.replica;

import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Hides the records of aborted transactions from {@code read_committed} consumers (KIP-98). These
 * records stay in the log, so the replica lists the aborted transactions in its fetch response
 * ({@link #name}), and the client skips their batches ({@link #drop}).
 */
public final class AbortedTransactionFilter {
  /**
   * The maximum number of aborted transactions that one response lists. The records are cut short
   * at that point, so that the response's header stays small.
   */
  static final int MAX_NAMED = 64;

  private AbortedTransactionFilter() {}

  /** Adds the records to an answer, with the aborted transactions that they belong to. */
  public static FetchResponse name(
      FetchResponse head, ByteBuffer records, AbortedTransactionIndex index) {
    if (index.entries().isEmpty() || !records.hasRemaining()) {
      return head.withRecords(records);
    }
    List<RecordBatch> batches = RecordBatches.list(records);
    Map<Long, Deque<AbortedTransactionIndex.Entry>> unnamed = new HashMap<>();
    index
        .overlapping(batches.get(0).baseOffset(), batches.get(batches.size() - 1).nextOffset())
        .forEach(it -> unnamed.computeIfAbsent(it.producerId(), id -> new ArrayDeque<>()).add(it));
    List<AbortedTransaction> named = new ArrayList<>();
    int bytes = 0;
    for (RecordBatch batch : batches) {
      Deque<AbortedTransactionIndex.Entry> own = unnamed.get(batch.producerId());
      if (own != null && !own.isEmpty() && own.peek().firstOffset() <= batch.baseOffset()) {
        if (named.size() == MAX_NAMED) {
          break;
        }
        named.add(new AbortedTransaction(batch.producerId(), own.poll().firstOffset()));
      }
      bytes += batch.sizeInBytes();
    }
    return head.withRecords(records.slice(records.position(), bytes), named);
  }

  /** Returns the batches of an answer without markers and without the named transactions. */
  public static List<RecordBatch> drop(List<RecordBatch> batches, List<AbortedTransaction> named) {
    List<AbortedTransaction> unended = new ArrayList<>(named);
    List<RecordBatch> visible = new ArrayList<>(batches.size());
    for (RecordBatch batch : batches) {
      if (batch.isControl()) {
        unended.removeIf(it -> contains(it, batch));
      } else if (unended.isEmpty() || unended.stream().noneMatch(it -> contains(it, batch))) {
        visible.add(batch);
      }
    }
    return visible;
  }

  private static boolean contains(AbortedTransaction aborted, RecordBatch batch) {
    return aborted.producerId() == batch.producerId()
        && aborted.firstOffset() <= batch.baseOffset();
  }
}
