package io.tidemark.internal.log.repair;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds an unreadable journal event in the compacted part of a replica's log, from the records
 * that another replica has at the same offsets.
 *
 * <p>Replicas compact independently, so not every replica is a suitable source. One that has
 * compacted less could bring back values whose tombstones this log has removed, and is rejected.
 * One that has compacted further has dropped records in favour of later ones. It is accepted only
 * if this log has those later records, and this log's {@link CompactedRange} is then updated to
 * record that it depends on them.
 */
public final class LostCompactedEvent {
  private static final int BATCH_BYTES = 16 << 10;

  private final long sequenceNr;
  private final long untilOffset;
  private final BatchRewriter rewriter;
  private LogState log;
  private long fetchedEndOffset;

  /**
   * Prepares to rebuild a lost event, by looking up its offsets in the log's index.
   *
   * @param sequenceNr the lost event's sequence number, as returned by {@link
   *     CompactionState#firstEventFrom}
   */
  public LostCompactedEvent(LogState log, long sequenceNr) {
    LogLayout layout = log.compaction().layout();
    long end = log.compaction().endOffset();
    this.log = log;
    this.sequenceNr = sequenceNr;
    this.untilOffset = layout.offsetOf(layout.index().firstSpanAfterEvent(sequenceNr), end);
    long fromOffset = layout.offsetOf(layout.index().firstSpanAfterEvent(sequenceNr - 1), end);
    this.fetchedEndOffset = Math.max(fromOffset, log.startOffset());
    this.rewriter = new BatchRewriter(fetchedEndOffset, BATCH_BYTES);
  }

  /**
   * Returns the offsets to fetch next, which all belong to one leader epoch, or null if all have
   * been fetched.
   */
  public @Nullable MissingRange nextMissingRange() {
    if (fetchedEndOffset >= untilOffset) {
      return null;
    }
    int epoch = log.epochs().epochAt(fetchedEndOffset);
    long end = log.epochs().endOffsetFor(epoch, untilOffset).endOffset();
    return new MissingRange(
        fetchedEndOffset, Math.min(untilOffset, end), epoch, /* isCompacted= */ true);
  }

  /**
   * Adds another replica's batches for the start of {@link #nextMissingRange}. Returns false if
   * that replica's compaction is incompatible with this log's.
   */
  public boolean add(ReplacementBatches supplied) {
    ReplacementBatches.Pass supplierPass =
        requireNonNull(supplied.pass(), "compacted batches come with their supplier's pass");
    CompactedRange localRange = log.compaction().range();
    long lacksTombstonesBelow =
        supplierPass.tombstonesRemovedBelow() > fetchedEndOffset
            ? Math.min(supplierPass.tombstonesRemovedBelow(), untilOffset)
            : 0;
    if (supplierPass.firstDirtyOffset() < localRange.firstDirtyOffset()
        // The supplier has removed tombstones whose deleted values may still be in this log, and
        // those values would come back.
        || lacksTombstonesBelow > localRange.firstDirtyOffset()
        // This log must have the later records that superseded those the supplier removed.
        || supplierPass.highWatermark() > log.endOffset()
        || supplierPass.lastEpoch() != log.epochs().epochAt(supplierPass.highWatermark() - 1)) {
      return false;
    }
    for (RecordBatch batch : supplied.batches()) {
      rewriter.keepRange(batch, fetchedEndOffset, untilOffset);
      fetchedEndOffset = Math.min(untilOffset, batch.nextOffset());
    }
    CompactedRange combinedRange =
        localRange.including(supplierPass.highWatermark(), lacksTombstonesBelow);
    if (!combinedRange.equals(localRange)) {
      log = log.with(log.compaction().with(combinedRange));
    }
    return true;
  }

  /**
   * Returns the log's state after the repair, which must be stored before the replacement event.
   */
  public LogState log() {
    return log;
  }

  /** Builds the replacement event. Call this only when no batch is {@link #nextMissingRange}. */
  public LogEvent buildReplacement(long wallClockMs) {
    CompactionState compaction = log.compaction();
    if (sequenceNr == compaction.passStartSequenceNr()) {
      return new LogEvent.CompactionStarted(/* erasesWriteAhead= */ false);
    }
    // Only the last event of a pass carries its result.
    CompactedRange completedRange =
        sequenceNr == compaction.passEndSequenceNr() ? compaction.range() : null;
    return new LogEvent.BatchesCompacted(
        rewriter.takeFinished(Integer.MAX_VALUE), wallClockMs, completedRange);
  }
}
