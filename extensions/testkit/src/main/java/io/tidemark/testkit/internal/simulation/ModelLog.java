package io.tidemark.testkit.internal.simulation;

import org.jspecify.annotations.Nullable;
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

/**
 * An in-memory substitute for one replica's log in the test kit's simulation. It holds only
 * committed batches, and survives simulated crashes of the node that owns it. It can be compacted,
 * so that tests also cover recovery from a log whose older records are gone.
 */
final class ModelLog {
  private final List<RecordBatch> batches = new ArrayList<>();
  private FetchResponse.Cleaned cleaned = FetchResponse.Cleaned.NONE;

  /** The offset from which compaction keeps all records. */
  private long compactionLimit;

/** Makes compaction keep all records from the given offset on. */
void limitCompaction(long offset) { compactionLimit = offset; }

  long end() {
    return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).nextOffset();
  }

  /** Appends the committed batches that this replica does not have yet. */
  void copy(List<RecordBatch> committed) {
    batches.addAll(committed.subList(batches.size(), committed.size()));
  }

  FetchResponse fetch(long offset, int maxBatches) {
    FetchResponse empty = FetchResponse.of(end(), /* logStartOffset= */ 0, /* leaderId= */ -1, /* leaderEpoch= */ -1).with(cleaned);
    List<RecordBatch> found = from(offset).limit(maxBatches).toList();
    return found.isEmpty() ? empty : empty.withRecords(RecordBatches.join(found));
  }

  /** Returns the batch that contains the offset, or null if the log ends before that offset. */
  @Nullable RecordBatch batchAt(long offset) {
    return from(offset).findFirst().orElse(null);
  }

  /**
   * Returns the batches from the offset on. It searches backwards, because most reads are near the
   * end of the log.
   */
  private Stream<RecordBatch> from(long offset) {
    int first = batches.size();
    while (first > 0 && batches.get(first - 1).nextOffset() > offset) {
      first--;
    }
    return batches.subList(first, batches.size()).stream();
  }

  /** Removes the superseded records below the compaction limit. */
  void compact() {
    Map<ByteBuffer, Long> keepFrom = new HashMap<>();
    List<RecordBatch> old =
        batches.stream().takeWhile(it -> it.nextOffset() <= compactionLimit).toList();
    for (RecordBatch batch : old) {
      for (Record record : batch.records()) {
        keepFrom.merge(record.key(), KeepFromHeader.of(record), Math::max);
      }
    }
    for (int i = 0; i < old.size(); i++) {
      BatchRewriter rewriter = new BatchRewriter(old.get(i).baseOffset(), Integer.MAX_VALUE);
      rewriter.keepHeader(old.get(i), it -> it.offset() >= requireNonNull(keepFrom.get(it.key()), "the first pass has seen every key"));
      batches.set(i, rewriter.take(Integer.MAX_VALUE).list().get(0));
    }
    cleaned = new FetchResponse.Cleaned(end(), cleaned.pass() + 1, 0, 0);
  }
}
