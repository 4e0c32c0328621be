package io.tidemark.testkit.internal.simulation;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory substitute for one replica's log in the test kit's simulation. It holds only
 * committed batches, and survives simulated crashes of the node that owns it. It can be compacted,
 * so that tests also cover recovery from a log whose older records are gone.
 */
final class ModelLog {
  private final List<RecordBatch> batches = new ArrayList<>();
  private FetchResponse.Cleaned compactionProgress = FetchResponse.Cleaned.NONE;

  /** The offset from which compaction keeps all records. */
  private long compactionLimit;

  /** Makes compaction keep all records from the given offset on. */
  void limitCompaction(long offset) {
    compactionLimit = offset;
  }

  long endOffset() {
    return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).nextOffset();
  }

  /** Appends the committed batches that this replica does not have yet. */
  void appendMissing(List<RecordBatch> committed) {
    batches.addAll(committed.subList(batches.size(), committed.size()));
  }

  FetchResponse fetch(long offset, int maxBatches) {
    FetchResponse empty =
        FetchResponse.of(
                endOffset(), /* logStartOffset= */ 0, /* leaderId= */ -1, /* leaderEpoch= */ -1)
            .with(compactionProgress);
    List<RecordBatch> fetchedBatches = batchesFrom(offset).limit(maxBatches).toList();
    return fetchedBatches.isEmpty() ? empty : empty.withRecords(RecordBatches.join(fetchedBatches));
  }

  /** Returns the batch that contains the offset, or null if the log ends before that offset. */
  @Nullable RecordBatch batchAt(long offset) {
    return batchesFrom(offset).findFirst().orElse(null);
  }

  /**
   * Returns the batches from the offset on. It searches backwards, because most reads are near the
   * end of the log.
   */
  private Stream<RecordBatch> batchesFrom(long offset) {
    int first = batches.size();
    while (first > 0 && batches.get(first - 1).nextOffset() > offset) {
      first--;
    }
    return batches.subList(first, batches.size()).stream();
  }

  /** Removes the superseded records below the compaction limit. */
  void compact() {
    Map<ByteBuffer, Long> keepFromByKey = new HashMap<>();
    List<RecordBatch> compactable =
        batches.stream().takeWhile(it -> it.nextOffset() <= compactionLimit).toList();
    for (RecordBatch batch : compactable) {
      for (Record record : batch.records()) {
        keepFromByKey.merge(record.key(), KeepFromHeader.keepFromOffset(record), Math::max);
      }
    }
    for (int i = 0; i < compactable.size(); i++) {
      BatchRewriter rewriter =
          new BatchRewriter(compactable.get(i).baseOffset(), Integer.MAX_VALUE);
      rewriter.filterKeepingHeader(
          compactable.get(i),
          it ->
              it.offset()
                  >= requireNonNull(
                      keepFromByKey.get(it.key()), "the first pass has seen every key"));
      batches.set(i, rewriter.takeFinished(Integer.MAX_VALUE).list().get(0));
    }
    compactionProgress =
        new FetchResponse.Cleaned(endOffset(), compactionProgress.pass() + 1, 0, 0);
  }
}
