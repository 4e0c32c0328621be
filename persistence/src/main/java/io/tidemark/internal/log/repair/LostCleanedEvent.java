package io.tidemark.internal.log.repair;

import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;

/**
 * A lost event of a log's cleaned part, and its replacement. The replacement covers the same
 * offsets with the records that another replica's pass has left there.
 *
 * <p>That pass must have reached at least as far as this log's. Otherwise it has values whose
 * tombstones this log removes. If it has reached further, it has removed records in favour of later
 * ones. This log must have these, and its cleaned range must then include them.
 */
public final class LostCleanedEvent {
  private static final int BATCH_BYTES = 16 << 10;

  private final long sequenceNr;
  private final long until;
  private final BatchRewriter out;
  private LogState log;
  private long fetchedTo;

  /**
   * @param sequenceNr a result of {@link CompactionState#firstEventFrom}
   */
  public LostCleanedEvent(LogState log, long sequenceNr) {
    LogLayout layout = log.cleaning().layout();
    long end = log.cleaning().end();
    this.log = log;
    this.sequenceNr = sequenceNr;
    this.until = layout.offsetOf(layout.index().firstAfterEvent(sequenceNr), end);
    long from = layout.offsetOf(layout.index().firstAfterEvent(sequenceNr - 1), end);
    this.fetchedTo = Math.max(from, log.startOffset());
    this.out = new BatchRewriter(fetchedTo, BATCH_BYTES);
  }

  /** The batches to fetch next; null when there are no more. */
  public MissingRange missing() {
    if (fetchedTo >= until) {
      return null;
    }
    int epoch = log.epochs().epochAt(fetchedTo);
    long end = log.epochs().endOffsetFor(epoch, until).endOffset();
    return new MissingRange(fetchedTo, Math.min(until, end), epoch, true);
  }

  /** Takes the first batches of {@link #missing}. Returns false if they do not fit this log. */
  public boolean add(ReplacementBatches supplied) {
    ReplacementBatches.Pass other = supplied.pass();
    CleanedRange own = log.cleaning().range();
    long lacksTombstonesBelow =
        other.tombstonesRemovedBelow() > fetchedTo
            ? Math.min(other.tombstonesRemovedBelow(), until)
            : 0;
    if (other.firstDirty() < own.firstDirty()
        // This log may still have the values of such tombstones.
        || lacksTombstonesBelow > own.firstDirty()
        || other.highWatermark() > log.endOffset()
        || other.lastEpoch() != log.epochs().epochAt(other.highWatermark() - 1)) {
      return false;
    }
    for (RecordBatch batch : supplied.batches()) {
      out.keepPart(batch, fetchedTo, until);
      fetchedTo = Math.min(until, batch.nextOffset());
    }
    CleanedRange both = own.including(other.highWatermark(), lacksTombstonesBelow);
    log = both.equals(own) ? log : log.with(log.cleaning().with(both));
    return true;
  }

  /** The state that is true for the log with the replacement. It must be stored first. */
  public LogState log() {
    return log;
  }

  /** Requires that no batch is {@link #missing}. */
  public LogEvent replacement(long wallClockMs) {
    CompactionState cleaning = log.cleaning();
    return sequenceNr == cleaning.began()
        ? new LogEvent.CleaningStarted(false)
        : new LogEvent.BatchesCleaned(
            out.take(Integer.MAX_VALUE),
            wallClockMs,
            sequenceNr == cleaning.pass() ? cleaning.range() : null);
  }
}
