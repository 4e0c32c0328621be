package io.tidemark.internal.log.compaction;

import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.CleanedRange.Tombstones;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/** The second phase of a pass: it turns the records that survive into events. */
final class SweepPhase {
  private final CompactionPassPlan plan;
  private final int eventBytes;
  private final ReplacedRecords replaced;
  private final long firstDirty;
  private final LongPredicate keepsProducer;
  private final OffsetRangeScanner scan;
  private final BatchRewriter out;

  /** The place of the current batch's next record in {@code replaced}. */
  private long number;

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

  private void sweep(RecordBatch batch) {
    if (batch.nextOffset() > plan.end()) {
      throw new IllegalStateException(
          "the pass ends at offset %s, inside a batch".formatted(plan.end()));
    }
    long first = number;
    Predicate<RecordReader> survives = plan.isHidden(batch) ? record -> false : this::survives;
    if (!batch.hasProducerId() || !keepsProducer.test(batch.baseOffset())) {
      out.merge(batch, survives);
    } else if (batch.isControl()) {
      out.keepMarker(batch);
    } else {
      out.keepHeader(batch, survives);
    }
    number = first + batch.recordCount();
  }

  private boolean survives(RecordReader record) {
    if (replaced.contains(number++) || record.offset() < plan.log().startOffset()) {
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
   * Tombstones that already wait keep their time. Later ones begin to wait when those have expired.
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
