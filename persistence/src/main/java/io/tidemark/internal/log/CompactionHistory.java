package io.tidemark.internal.log;

import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What a replica remembers about its compaction passes in order to schedule the next one. It is
 * part of the log's state, because a schedule that lived only in memory would begin again at each
 * restart. Times are in ms since the epoch.
 *
 * @param scan the last search for superseded records
 * @param erasure how far deleted data has been removed from the files
 * @param backlog the records that this replica fetched while catching up, and that no complete pass
 *     has seen. Deletions among them may already be overdue for erasure
 * @param sweptAtMs when this replica last rewrote its log; 0 if it has not done so since it created
 *     or copied the log. It increases with each rewrite, even if the clock goes back
 */
public record CompactionHistory(
    Scan scan, ErasureProgress erasure, Backlog backlog, long sweptAtMs) {
  static final CompactionHistory NONE =
      new CompactionHistory(Scan.NONE, ErasureProgress.NONE, Backlog.NONE, 0);

  static final int BYTES = Scan.BYTES + ErasureProgress.BYTES + 3 * Long.BYTES;

  /**
   * The last search for obsolete records, whether or not the log was rewritten afterwards.
   *
   * @param startedAtMs when the scan began; 0 if the time was unknown
   * @param firstDirtyOffset the first offset that was not allowed to replace older records
   * @param appendedBytes the total size of all appends when the scan began
   * @param dirtyBytes the size of the scanned records from {@code firstDirtyOffset} on
   * @param scansSinceSweep the number of scans since the last rewrite
   */
  public record Scan(
      long startedAtMs,
      long firstDirtyOffset,
      long appendedBytes,
      long dirtyBytes,
      int scansSinceSweep) {
    public static final Scan NONE =
        new Scan(
            /* startedAtMs= */ 0,
            /* firstDirtyOffset= */ 0,
            /* appendedBytes= */ 0,
            /* dirtyBytes= */ 0,
            /* scansSinceSweep= */ 0);

    static final int BYTES = 4 * Long.BYTES + Integer.BYTES;

    void put(ByteBuffer out) {
      out.putLong(startedAtMs)
          .putLong(firstDirtyOffset)
          .putLong(appendedBytes)
          .putLong(dirtyBytes)
          .putInt(scansSinceSweep);
    }

    static Scan get(ByteBuffer in) {
      return new Scan(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt());
    }
  }

  /**
   * The records that this replica fetched after they were committed, and that no complete pass has
   * seen. A replica that was down may find deletions among them whose deadline has already passed.
   *
   * @param sinceMs the time of the oldest such batch
   */
  public record Backlog(long endOffset, long sinceMs) {
    static final Backlog NONE = new Backlog(0, Long.MAX_VALUE);
  }

  /**
   * Returns the history after an append, which may start the erasure deadline or extend the
   * backlog.
   *
   * @param appendedAtMs the time of the append; negative if unknown
   * @param isBacklog whether the first batch was committed before this replica had it
   * @param hadNothingToErase whether the log had nothing to erase, so that its deadline begins now
   */
  CompactionHistory afterAppend(
      List<RecordBatch> batches, long appendedAtMs, boolean isBacklog, boolean hadNothingToErase) {
    boolean startsDeadline = hadNothingToErase && !erasure.remains().hasTombstones();
    if (!isBacklog && !startsDeadline) {
      return this;
    }
    long endOffset = batches.get(batches.size() - 1).nextOffset();
    long writtenAtMs = MaxTimestamp.of(batches.subList(0, 1), appendedAtMs).retentionTimestamp();
    long receivedAtMs = appendedAtMs < 0 ? writtenAtMs : appendedAtMs;
    return new CompactionHistory(
        scan,
        startsDeadline
            ? erasure.withErasedUntil(Math.max(erasure.erasedUntilMs(), receivedAtMs))
            : erasure,
        isBacklog ? new Backlog(endOffset, Math.min(backlog.sinceMs(), writtenAtMs)) : backlog,
        sweptAtMs);
  }

  /**
   * Returns the history with the results of a new scan. The backlog is cleared once a completed
   * pass has covered it.
   */
  CompactionHistory afterScan(Scan newScan, ErasureProgress newErasure) {
    boolean hasSeenBacklog = newErasure.completed().endOffset() >= backlog.endOffset();
    return new CompactionHistory(
        newScan, newErasure, hasSeenBacklog ? Backlog.NONE : backlog, sweptAtMs);
  }

  /**
   * Returns the history after the range was compacted or copied, on the cautious assumption that
   * application data was removed from it. After compacting its own log, a replica records what it
   * really removed, but it may crash before it can do so.
   */
  CompactionHistory afterRewrite(CompactedRange range, long rewrittenAtMs) {
    var remains = new ErasureProgress.Remains(range.highWatermark(), range.highWatermark() > 0);
    return new CompactionHistory(Scan.NONE, erasure.with(remains), backlog, rewrittenAtMs);
  }

  /**
   * Returns the history after the log was truncated, without any progress beyond the new end
   * offset.
   */
  CompactionHistory truncatedTo(long endOffset) {
    return new CompactionHistory(
        scan.firstDirtyOffset() > endOffset ? Scan.NONE : scan,
        erasure.truncatedTo(endOffset),
        new Backlog(Math.min(backlog.endOffset(), endOffset), backlog.sinceMs()),
        sweptAtMs);
  }

  void put(ByteBuffer out) {
    scan.put(out);
    erasure.put(out);
    out.putLong(backlog.endOffset()).putLong(backlog.sinceMs()).putLong(sweptAtMs);
  }

  static CompactionHistory get(ByteBuffer in) {
    return new CompactionHistory(
        Scan.get(in),
        ErasureProgress.get(in),
        new Backlog(in.getLong(), in.getLong()),
        in.getLong());
  }
}
