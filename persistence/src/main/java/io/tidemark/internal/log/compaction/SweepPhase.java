package io.tidemark.internal.log.compaction;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.CleanedRange.Tombstones;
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
 * <p>The batches are returned as {@code BatchesCompacted} events for the replica to persist. The log
 * switches to them only with the last event, so an interrupted sweep loses nothing.
 */
final class SweepPhase {
  private final CompactionPassPlan plan;
  private final int eventBytes;
  private final ReplacedRecords replaced;
  private final long firstDirty;
  private final LongPredicate keepsProducer;
  private final OffsetRangeScanner scan;
  private final BatchRewriter out;

  /** The index of the next record's bit in {@code replaced}. */
  private long recordIndex;

  private long tombstonesRemovedBelow;
  private boolean keptTombstone;

  SweepPhase(
      CompactionPassPlan plan,
      CleanerSizes sizes,
      ReplacedRecords replaced,
      long firstDirty,
      LongPredicate keepsProducer) {
    this.plan = plan;
    this.eventBytes = sizes.eventFor(plan.log().liveBytes());
    this.replaced = replaced;
    this.firstDirty = firstDirty;
    this.keepsProducer = keepsProducer;
    this.scan = new OffsetRangeScanner(plan.log().startOffset(), plan.end(), sizes.read());
    this.out = new BatchRewriter(plan.log().startOffset(), sizes.batch());
    this.tombstonesRemovedBelow = plan.log().cleaning().range().tombstonesRemovedBelow();
  }

  /** Reads and compacts the next batches. Returns an event to persist once enough surviving batches have accumulated, or the end of the pass is reached. */
  CleanerProgress step(BatchSource source, long wallClockMs) {
    if (out.finishedBytes() < eventBytes) {
      scan.next(source).forEach(this::sweep);
    }
    if (scan.hasEnded()) {
      out.coverTo(plan.end());
    } else if (out.finishedBytes() < eventBytes) {
      return new CleanerProgress.Reading();
    }
    ParsedBatches batches = out.take(eventBytes);
    boolean last = scan.hasEnded() && out.finishedBytes() == 0;
    return new CleanerProgress.Swept(
        new LogEvent.BatchesCleaned(batches, wallClockMs, last ? result(wallClockMs) : null));
  }

  /** Copies a batch's surviving records to the output. They are merged with those of other batches, unless the batch's header is needed for its producer's state. */
  private void sweep(RecordBatch batch) {
    if (batch.nextOffset() > plan.end()) {
      throw new IllegalStateException(
          "the pass ends at offset %s, inside a batch".formatted(plan.end()));
    }
    long first = recordIndex;
    Predicate<RecordReader> survives = plan.isHidden(batch) ? record -> false : this::survives;
    if (!batch.hasProducerId() || !keepsProducer.test(batch.baseOffset())) {
      out.merge(batch, survives);
    } else if (batch.isControl()) {
      out.keepMarker(batch);
    } else {
      out.keepHeader(batch, survives);
    }
    recordIndex = first + batch.recordCount();
  }

  /** Returns whether compaction keeps the record, and notes which tombstones are kept or removed. It counts the records, so it must be called once for each, in order. */
  private boolean survives(RecordReader record) {
    if (replaced.contains(recordIndex++) || record.offset() < plan.log().startOffset()) {
      return false;
    }
    if (plan.isExpired(record)) {
      tombstonesRemovedBelow = Math.max(tombstonesRemovedBelow, record.offset() + 1);
      return false;
    }
    keptTombstone |= record.offset() < firstDirty && KeepFromHeader.isTombstone(record);
    return true;
  }

  /**
   * Returns the result of the completed pass, which its last event stores.
   *
   * <p>Only one group of tombstones has a running retention period. Later tombstones start theirs when
   * that group has expired, so that frequent passes cannot postpone expiry forever.
   */
  private CleanedRange result(long wallClockMs) {
    Tombstones expiring = plan.log().cleaning().range().expiring();
    if (!keptTombstone) {
      expiring = Tombstones.NONE;
    } else if (expiring.isEmpty() || !plan.retained().tombstones()) {
      expiring = new Tombstones(firstDirty, wallClockMs);
    }
    return new CleanedRange(
        plan.log().startOffset(),
        plan.end(),
        plan.highWatermark(),
        firstDirty,
        tombstonesRemovedBelow,
        expiring);
  }
}
