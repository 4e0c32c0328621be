package io.tidemark.internal.log;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.LogEvent.BatchesCleaned;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The part of a {@link LogState} that locates the log's compacted batches, and tracks the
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
 * @param deadBytes size of the compacted batches that no read needs any more
 */
public record CompactionState(
    LogLayout layout,
    CleanedRange range,
    long began,
    long pass,
    @Nullable Running running,
    long lastEvent,
    long deadBytes,
    CompactionHistory history) {
  public static final CompactionState NONE =
      new CompactionState(
          LogLayout.EMPTY, CleanedRange.NONE, /* passStartSequenceNr= */ 0, /* passEndSequenceNr= */ 0, /* runningPass= */ null, /* lastEventSequenceNr= */ 0, /* deadBytes= */ 0, CompactionHistory.NONE);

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

  /** Returns the total size of the compacted batches. */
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

  /** Returns whether the compacted part of the log or the running pass needs an event in this inclusive range of sequence numbers. */
  public boolean needsEventIn(long first, long last) {
    return LongStream.of(began, pass, running == null ? 0 : running.began())
            .anyMatch(sequenceNr -> first <= sequenceNr && sequenceNr <= last)
        || layout.index().beginsSpanIn(first, last)
        || (running != null && running.written().index().beginsSpanIn(first, last));
  }

  /**
   * Returns the lowest sequence number, at or after the given one, of an event that the compacted
   * part needs, or {@link Long#MAX_VALUE} if there is none. A repair rebuilds such an event with
   * {@code LostCompactedEvent}.
   */
  public long firstEventFrom(long sequenceNr) {
    if (began == 0 || sequenceNr > pass) {
      return Long.MAX_VALUE;
    }
    int span = layout.index().firstAfterEvent(sequenceNr - 1);
    long next = span < layout.index().size() ? layout.index().point(span).sequenceNr() : pass;
    return sequenceNr <= began ? began : next;
  }

  /** Returns the sequence number of the event that contains the offset, or −1 if the offset is not in the compacted part of the log. */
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

  /** Returns the state after a new pass has started, which abandons any running pass. */
  CompactionState started(Running next) {
    return new CompactionState(
        layout, range, began, pass, next, next.began(), stopped().deadBytes, history);
  }

  /** Returns the state after the running pass, if there is one, was abandoned. No read needs the batches that it has written. */
  CompactionState stopped() {
    if (running == null) {
return this;
}
return new CompactionState(
            layout,
            range,
            began,
            pass,
            null,
            lastEvent,
            deadBytes + running.written().bytes(),
            history);
  }

  /** Adds an event's batches to the running pass. With the pass's last event, its batches replace the previous compacted part of the log. */
  CompactionState cleaned(BatchesCleaned event, long sequenceNr) {
    int size = event.content().buffer().remaining();
    if (running == null) {
// The pass was abandoned, for example by a truncation, while this event was queued.
      return new CompactionState(
          layout, range, began, pass, null, sequenceNr, deadBytes + size, history);
    }
    List<RecordBatch> batches = event.content().list();
    LogLayout written = running.written();
    if (!batches.isEmpty()) {
      MaxTimestamp maxTimestamp = MaxTimestamp.of(batches, event.writtenAt());
      written = written.append(batches.get(0).baseOffset(), sequenceNr, size, maxTimestamp, /* startNewSpan= */ true);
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

  /** Returns the state after all of the log's records were removed. If the log now copies another replica's compacted log, the state records how far that replica has compacted. */
  CompactionState restarted(LogRestarted event, long sequenceNr) {
    long copied = event.cleanedHighWatermark();
    CleanedRange empty =
        new CleanedRange(/* startOffset= */ 0, /* endOffset= */ 0, copied, /* firstDirtyOffset= */ 0, event.tombstonesRemovedBelow(), CleanedRange.Tombstones.NONE);
    return new CompactionState(
        LogLayout.EMPTY,
        empty, /* passStartSequenceNr= */ 0, /* passEndSequenceNr= */ copied == 0 ? 0 : sequenceNr, /* runningPass= */ null, /* lastEventSequenceNr= */ 0,
        stopped().deadBytes + bytes(),
        history.truncatedTo(0).rewritten(empty, 0));
  }

  /** Drops the compacted events that contain only offsets below the log's new start. */
  CompactionState truncateFromStart(long startOffset) {
    if (layout.index().isEmpty()) {
      return this;
    }
    LogLayout kept = layout.dropBefore(startOffset, end());
    return new CompactionState(
        kept, range, began, pass, running, lastEvent, deadBytes + bytes() - kept.bytes(), history);
  }
}
