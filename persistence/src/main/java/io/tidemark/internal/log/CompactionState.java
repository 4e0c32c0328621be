package io.tidemark.internal.log;

import io.tidemark.internal.log.LogEvent.BatchesCleaned;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The part of a {@link LogState} that locates the log's compacted (cleaned) batches, and tracks the
 * compaction pass in progress. It is immutable.
 *
 * <p>Compaction does not rewrite files in place. A pass appends the surviving batches to the local
 * journal as new events, and its last event switches reads over to them. The events with the old
 * batches can then be deleted.
 *
 * <p>Invariant: reads see the result of a completed pass, never a partial one, even after a crash.
 *
 * @param layout the index of the compacted batches, with one entry for each event
 * @param began sequence number of the event that began the last completed pass; 0 for none
 * @param pass sequence number of the event that completed that pass or began copying another
 *     replica's compacted log; 0 for none
 * @param running the pass in progress, or null if there is none
 * @param lastEvent sequence number of the last event that compaction wrote. The next append begins
 *     a new index entry, so that reads need not scan the pass's events
 * @param deadBytes size of the cleaned batches that no read needs any more
 */
public record CompactionState(
    LogLayout layout,
    CleanedRange range,
    long began,
    long pass,
    Running running,
    long lastEvent,
    long deadBytes,
    CompactionHistory history) {
  public static final CompactionState NONE =
      new CompactionState(
          LogLayout.EMPTY, CleanedRange.NONE, 0, 0, null, 0, 0, CompactionHistory.NONE);

  /**
   * A compaction pass in progress.
   *
   * @param began sequence number of its first event
   * @param pinned the first event that the pass reads; it is not deleted meanwhile
   * @param deadBefore the size of the batches that no read needed when the pass began
   * @param written the index of the compacted batches that the pass has written so far
   */
  public record Running(long began, long pinned, long deadBefore, LogLayout written) {}

  /** Returns the offset at which the compacted part of the log ends. */
  public long end() {
    return range.end();
  }

  /**
   * Returns the offset up to which the last pass treated the log as committed. Replicas compact
   * independently, so their batches may differ below it.
   */
  public long highWatermark() {
    return range.highWatermark();
  }

  /** Size of the cleaned batches. */
  public long bytes() {
    return layout.bytes();
  }

  /**
   * Returns the sequence number of the first event that the compacted part or the running pass
   * needs, or {@link Long#MAX_VALUE} if they need none.
   */
  long firstLiveSequenceNr() {
    long first = layout.index().isEmpty() ? Long.MAX_VALUE : layout.index().point(0).sequenceNr();
    return running == null ? first : Math.min(first, running.pinned());
  }

  /** Returns whether the cleaned part or the running pass has an event in this inclusive range. */
  public boolean needsEventIn(long first, long last) {
    return LongStream.of(began, pass, running == null ? 0 : running.began())
            .anyMatch(sequenceNr -> first <= sequenceNr && sequenceNr <= last)
        || layout.index().beginsSpanIn(first, last)
        || running != null && running.written().index().beginsSpanIn(first, last);
  }

  /**
   * Returns the lowest sequence number, at or after the given one, of an event that the compacted
   * part needs, or {@link Long#MAX_VALUE} if there is none. A repair rebuilds such an event with
   * {@code LostCleanedEvent}.
   */
  public long firstEventFrom(long sequenceNr) {
    if (began == 0 || sequenceNr > pass) {
      return Long.MAX_VALUE;
    }
    int span = layout.index().firstAfterEvent(sequenceNr - 1);
    long next = span < layout.index().size() ? layout.index().point(span).sequenceNr() : pass;
    return sequenceNr <= began ? began : next;
  }

  /** The sequence number of the event with this offset; −1 when the offset is not cleaned. */
  public long eventAt(long offset) {
    return offset < end() ? layout.placeOf(offset).from() : -1;
  }

  /** Replaces the compacted range, and abandons any running pass, which relied on the old range. */
  public CompactionState with(CleanedRange other) {
    return new CompactionState(
        layout,
        other,
        began,
        pass,
        null,
        lastEvent,
        stopped().deadBytes,
        history.rewritten(other, history.sweptAt()));
  }

  @SuppressWarnings("ReferenceEquality") // Most appends leave the history as it is.
  CompactionState with(CompactionHistory other) {
    return other == history
        ? this
        : new CompactionState(layout, range, began, pass, running, lastEvent, deadBytes, other);
  }

  /**
   * Applies the results of a scan, as far as they still describe the log. While the event was
   * queued, the log may have been truncated or replaced by a copy of another replica's log.
   */
  CompactionState recorded(LogEvent.CleaningRecorded event, long endOffset) {
    return event.pass() == pass
        ? with(history.recorded(event.scan(), event.erasure()).truncatedTo(endOffset))
        : this;
  }

  CompactionState started(Running next) {
    return new CompactionState(
        layout, range, began, pass, next, next.began(), stopped().deadBytes, history);
  }

  CompactionState stopped() {
    return running == null
        ? this
        : new CompactionState(
            layout,
            range,
            began,
            pass,
            null,
            lastEvent,
            deadBytes + running.written().bytes(),
            history);
  }

  CompactionState cleaned(BatchesCleaned event, long sequenceNr) {
    int size = event.content().buffer().remaining();
    if (running == null) {
      return new CompactionState(
          layout, range, began, pass, null, sequenceNr, deadBytes + size, history);
    }
    List<RecordBatch> batches = event.content().list();
    LogLayout written = running.written();
    if (!batches.isEmpty()) {
      MaxTimestamp maxTimestamp = MaxTimestamp.of(batches, event.writtenAt());
      written = written.append(batches.get(0).baseOffset(), sequenceNr, size, maxTimestamp, true);
    }
    if (event.completed() == null) {
      Running next = new Running(running.began(), running.pinned(), running.deadBefore(), written);
      return new CompactionState(layout, range, began, pass, next, sequenceNr, deadBytes, history);
    }
    return new CompactionState(
        written,
        event.completed(),
        running.began(),
        sequenceNr,
        null,
        sequenceNr,
        deadBytes + bytes(),
        history.rewritten(event.completed(), Math.max(history.sweptAt() + 1, event.writtenAt())));
  }

  CompactionState restarted(LogRestarted event, long sequenceNr) {
    long copied = event.cleanedHighWatermark();
    CleanedRange empty =
        new CleanedRange(
            0, 0, copied, 0, event.tombstonesRemovedBelow(), CleanedRange.Tombstones.NONE);
    return new CompactionState(
        LogLayout.EMPTY,
        empty,
        0,
        copied == 0 ? 0 : sequenceNr,
        null,
        0,
        stopped().deadBytes + bytes(),
        history.truncatedTo(0).rewritten(empty, 0));
  }

  CompactionState truncateFromStart(long startOffset) {
    if (layout.index().isEmpty()) {
      return this;
    }
    LogLayout kept = layout.dropBefore(startOffset, end());
    return new CompactionState(
        kept, range, began, pass, running, lastEvent, deadBytes + bytes() - kept.bytes(), history);
  }
}
