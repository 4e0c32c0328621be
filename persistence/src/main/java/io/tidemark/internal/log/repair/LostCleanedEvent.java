package io.tidemark.internal.log.repair;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;

/**
 * Rebuilds an unreadable journal event in the compacted part of a replica's log, from the records
 * that another replica has at the same offsets.
 *
 * <p>Replicas compact independently, so not every replica is a suitable source. One that has
 * compacted less could bring back values whose tombstones this log has removed, and is rejected.
 * One that has compacted further has dropped records in favour of later ones. It is accepted only
 * if this log has those later records, and this log's {@link CleanedRange} is then updated to
 * record that it depends on them.
 */
public final class LostCleanedEvent {
  private static final int BATCH_BYTES = 16 << 10;

  private final long sequenceNr;
  private final long until;
  private final BatchRewriter out;
  private LogState log;
  private long fetchedTo;

  /**
   * Prepares to rebuild a lost event, by looking up its offsets in the log's index.
   *
   * @param sequenceNr the lost event's sequence number, as returned by {@link CompactionState#firstEventFrom}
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

  /** Returns the offsets to fetch next, which all belong to one leader epoch, or null if all have been fetched. */
  public @Nullable MissingRange missing() {
    if (fetchedTo >= until) {
      return null;
    }
    int epoch = log.epochs().epochAt(fetchedTo);
    long end = log.epochs().endOffsetFor(epoch, until).endOffset();
    return new MissingRange(fetchedTo, Math.min(until, end), epoch, /* isCompacted= */ true);
  }

  /**
   * Adds another replica's batches for the start of {@link #missing}. Returns false if that
   * replica's compaction is incompatible with this log's.
   */
  public boolean add(ReplacementBatches supplied) {
    ReplacementBatches.Pass other = requireNonNull(supplied.pass(), "compacted batches come with their supplier's pass");
    CleanedRange own = log.cleaning().range();
    long lacksTombstonesBelow =
        other.tombstonesRemovedBelow() > fetchedTo
            ? Math.min(other.tombstonesRemovedBelow(), until)
            : 0;
    if (other.firstDirty() < own.firstDirty()
        // The supplier has removed tombstones whose deleted values may still be in this log, and
        // those values would come back.
        || lacksTombstonesBelow > own.firstDirty()
        // This log must have the later records that superseded those the supplier removed.
        || other.highWatermark() > log.endOffset()
        || other.lastEpoch() != log.epochs().epochAt(other.highWatermark() - 1)) {
      return false;
    }
    for (RecordBatch batch : supplied.batches()) {
      out.keepPart(batch, fetchedTo, until);
      fetchedTo = Math.min(until, batch.nextOffset());
    }
    CleanedRange both = own.including(other.highWatermark(), lacksTombstonesBelow);
    if (!both.equals(own)) {
log = log.with(log.cleaning().with(both));
}
    return true;
  }

  /**
   * Returns the log's state after the repair, which must be stored before the replacement event.
   */
  public LogState log() {
    return log;
  }

  /** Builds the replacement event. Call this only when no batch is {@link #missing}. */
  public LogEvent replacement(long wallClockMs) {
    CompactionState cleaning = log.cleaning();
    if (sequenceNr == cleaning.began()) {
return new LogEvent.CleaningStarted(/* erasesWriteAhead= */ false);
}
// Only the last event of a pass carries its result.
CleanedRange completedRange = sequenceNr == cleaning.pass() ? cleaning.range() : null;
return new LogEvent.BatchesCleaned(out.take(Integer.MAX_VALUE), wallClockMs, completedRange);
  }
}
