package io.tidemark.internal.log.compaction;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.CompactedRange.Tombstones;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * The second phase of log compaction, which copies the surviving records into new batches. It drops
 * the records that {@link MarkPhase} found to be superseded, expired tombstones and aborted
 * records, but keeps the batch headers needed to recognize producers' retries.
 *
 * <p>The batches are returned as {@code BatchesCompacted} events for the replica to persist. The
 * log switches to them only with the last event, so an interrupted sweep loses nothing.
 */
final class SweepPhase {
  /**
   * The records that the mark phase has found to be superseded.
   *
   * @param overflow tests for those that did not fit into the bit set
   */
  record Superseded(ReplacedRecords marked, Predicate<RecordReader> overflow) {}

  private final CompactionPassPlan plan;
  private final int eventBytes;
  private final Superseded superseded;
  private final long firstDirtyOffset;
  private final LongPredicate keepsProducerHeader;
  private final OffsetRangeScanner scanner;
  private final BatchRewriter rewriter;

  /** The index of the next record's bit in {@link ReplacedRecords}. */
  private long recordIndex;

  private long tombstonesRemovedBelow;
  private boolean hasKeptTombstone;

  SweepPhase(
      CompactionPassPlan plan,
      CompactionSizes sizes,
      Superseded superseded,
      long firstDirtyOffset,
      LongPredicate keepsProducerHeader) {
    this.plan = plan;
    this.eventBytes = sizes.eventBytesFor(plan.log().liveBytes());
    this.superseded = superseded;
    this.firstDirtyOffset = firstDirtyOffset;
    this.keepsProducerHeader = keepsProducerHeader;
    this.scanner =
        new OffsetRangeScanner(plan.log().startOffset(), plan.endOffset(), sizes.readBytes());
    this.rewriter = new BatchRewriter(plan.log().startOffset(), sizes.batchBytes());
    this.tombstonesRemovedBelow = plan.log().compaction().range().tombstonesRemovedBelow();
  }

  /**
   * Reads and compacts the next batches. Returns an event to persist once enough surviving batches
   * have accumulated, or the end of the pass is reached.
   */
  CompactionStepResult step(BatchSource source, long wallClockMs) {
    if (rewriter.finishedBytes() < eventBytes) {
      scanner.readNext(source).forEach(this::sweep);
    }
    if (scanner.isAtEnd()) {
      rewriter.coverTo(plan.endOffset());
    } else if (rewriter.finishedBytes() < eventBytes) {
      return new CompactionStepResult.Reading();
    }
    ParsedBatches batches = rewriter.takeFinished(eventBytes);
    boolean isLastEvent = scanner.isAtEnd() && rewriter.finishedBytes() == 0;
    return new CompactionStepResult.Swept(
        new LogEvent.BatchesCompacted(
            batches, wallClockMs, isLastEvent ? completedRange(wallClockMs) : null));
  }

  /**
   * Copies a batch's surviving records to the output. They are merged with those of other batches,
   * unless the batch's header is needed for its producer's state.
   */
  private void sweep(RecordBatch batch) {
    if (batch.nextOffset() > plan.endOffset()) {
      throw new IllegalStateException(
          "the pass ends at offset %s, inside a batch".formatted(plan.endOffset()));
    }
    long firstRecordIndex = recordIndex;
    Predicate<RecordReader> survives =
        plan.isControlOrAborted(batch) ? record -> false : this::survives;
    if (!batch.hasProducerId() || !keepsProducerHeader.test(batch.baseOffset())) {
      rewriter.merge(batch, survives);
    } else if (batch.isControl()) {
      rewriter.keepMarker(batch);
    } else {
      rewriter.filterKeepingHeader(batch, survives);
    }
    recordIndex = firstRecordIndex + batch.recordCount();
  }

  /**
   * Returns whether compaction keeps the record, and notes which tombstones are kept or removed. It
   * counts the records, so it must be called once for each, in order.
   */
  private boolean survives(RecordReader record) {
    if (superseded.marked().contains(recordIndex++) || record.offset() < plan.log().startOffset()) {
      return false;
    }
    if (plan.isExpiredTombstone(record)) {
      tombstonesRemovedBelow = Math.max(tombstonesRemovedBelow, record.offset() + 1);
      return false;
    }
    if (superseded.overflow().test(record)) {
      return false;
    }
    hasKeptTombstone |= record.offset() < firstDirtyOffset && KeepFromHeader.isTombstone(record);
    return true;
  }

  /**
   * Returns the result of the completed pass, which its last event stores.
   *
   * <p>Only one group of tombstones has a running retention period. Later tombstones start theirs
   * when that group has expired, so that frequent passes cannot postpone expiry forever.
   */
  private CompactedRange completedRange(long wallClockMs) {
    Tombstones expiring = plan.log().compaction().range().expiringTombstones();
    if (!hasKeptTombstone) {
      expiring = Tombstones.NONE;
    } else if (expiring.isEmpty() || !plan.retained().keepsAllTombstones()) {
      expiring = new Tombstones(firstDirtyOffset, wallClockMs);
    }
    return new CompactedRange(
        plan.log().startOffset(),
        plan.endOffset(),
        plan.highWatermark(),
        firstDirtyOffset,
        tombstonesRemovedBelow,
        expiring);
  }
}
