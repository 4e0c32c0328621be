package io.tidemark.internal.log;

import io.tidemark.internal.log.LogEvent.BatchesCompacted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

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
 * @param passStartSequenceNr sequence number of the event that began the last completed pass; 0 for
 *     none
 * @param passEndSequenceNr sequence number of the event that completed that pass or began copying
 *     another replica's compacted log; 0 for none
 * @param runningPass the pass in progress, or null if there is none
 * @param lastEventSequenceNr sequence number of the last event that compaction wrote. The next
 *     append begins a new index entry, so that reads need not scan the pass's events
 * @param deadBytes size of the compacted batches that no read needs any more
 */
public record CompactionState(
    LogLayout layout,
    CompactedRange range,
    long passStartSequenceNr,
    long passEndSequenceNr,
    @Nullable RunningPass runningPass,
    long lastEventSequenceNr,
    long deadBytes,
    CompactionHistory history) {
  public static final CompactionState NONE =
      new CompactionState(
          LogLayout.EMPTY,
          CompactedRange.NONE,
          /* passStartSequenceNr= */ 0,
          /* passEndSequenceNr= */ 0,
          /* runningPass= */ null,
          /* lastEventSequenceNr= */ 0,
          /* deadBytes= */ 0,
          CompactionHistory.NONE);

  /**
   * A compaction pass in progress.
   *
   * @param startSequenceNr sequence number of its first event
   * @param pinnedSequenceNr the first event that the pass reads; it is not deleted meanwhile
   * @param deadBytesAtStart the size of the batches that no read needed when the pass began
   * @param written the index of the compacted batches that the pass has written so far
   */
  public record RunningPass(
      long startSequenceNr, long pinnedSequenceNr, long deadBytesAtStart, LogLayout written) {}

  /** Returns the offset at which the compacted part of the log ends. */
  public long endOffset() {
    return range.endOffset();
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
    long firstSequenceNr =
        layout.index().isEmpty() ? Long.MAX_VALUE : layout.index().point(0).sequenceNr();
    return runningPass == null
        ? firstSequenceNr
        : Math.min(firstSequenceNr, runningPass.pinnedSequenceNr());
  }

  /**
   * Returns whether the compacted part of the log or the running pass needs an event in this
   * inclusive range of sequence numbers.
   */
  public boolean needsEventIn(long firstSequenceNr, long lastSequenceNr) {
    return LongStream.of(
                passStartSequenceNr,
                passEndSequenceNr,
                runningPass == null ? 0 : runningPass.startSequenceNr())
            .anyMatch(sequenceNr -> firstSequenceNr <= sequenceNr && sequenceNr <= lastSequenceNr)
        || layout.index().beginsSpanIn(firstSequenceNr, lastSequenceNr)
        || (runningPass != null
            && runningPass.written().index().beginsSpanIn(firstSequenceNr, lastSequenceNr));
  }

  /**
   * Returns the lowest sequence number, at or after the given one, of an event that the compacted
   * part needs, or {@link Long#MAX_VALUE} if there is none. A repair rebuilds such an event with
   * {@code LostCompactedEvent}.
   */
  public long firstEventFrom(long sequenceNr) {
    if (passStartSequenceNr == 0 || sequenceNr > passEndSequenceNr) {
      return Long.MAX_VALUE;
    }
    int span = layout.index().firstSpanAfterEvent(sequenceNr - 1);
    long next =
        span < layout.index().size() ? layout.index().point(span).sequenceNr() : passEndSequenceNr;
    return sequenceNr <= passStartSequenceNr ? passStartSequenceNr : next;
  }

  /**
   * Returns the sequence number of the event that contains the offset, or −1 if the offset is not
   * in the compacted part of the log.
   */
  public long sequenceNrAt(long offset) {
    return offset < endOffset() ? layout.eventRangeOf(offset).fromSequenceNr() : -1;
  }

  /** Replaces the compacted range, and abandons any running pass, which relied on the old range. */
  public CompactionState with(CompactedRange other) {
    return new CompactionState(
        layout,
        other,
        passStartSequenceNr,
        passEndSequenceNr,
        null,
        lastEventSequenceNr,
        abandonPass().deadBytes,
        history.afterRewrite(other, history.sweptAtMs()));
  }

  @SuppressWarnings("ReferenceEquality") // Most appends leave the history as it is.
  CompactionState with(CompactionHistory other) {
    if (other == history) {
      return this;
    }
    return new CompactionState(
        layout,
        range,
        passStartSequenceNr,
        passEndSequenceNr,
        runningPass,
        lastEventSequenceNr,
        deadBytes,
        other);
  }

  /**
   * Applies the results of a scan, as far as they still describe the log. While the event was
   * queued, the log may have been truncated or replaced by a copy of another replica's log.
   */
  CompactionState applyScan(LogEvent.CompactionRecorded event, long endOffset) {
    return event.passEndSequenceNr() == passEndSequenceNr
        ? with(history.afterScan(event.scan(), event.erasure()).truncatedTo(endOffset))
        : this;
  }

  /** Returns the state after a new pass has started, which abandons any running pass. */
  CompactionState startPass(RunningPass next) {
    return withRunningPass(next, next.startSequenceNr(), abandonPass().deadBytes);
  }

  /**
   * Returns the state after the running pass, if there is one, was abandoned. No read needs the
   * batches that it has written.
   */
  CompactionState abandonPass() {
    if (runningPass == null) {
      return this;
    }
    return withRunningPass(null, lastEventSequenceNr, deadBytes + runningPass.written().bytes());
  }

  /**
   * Adds an event's batches to the running pass. With the pass's last event, its batches replace
   * the previous compacted part of the log.
   */
  CompactionState appendCompacted(BatchesCompacted event, long sequenceNr) {
    int size = event.content().buffer().remaining();
    if (runningPass == null) {
      // The pass was abandoned, for example by a truncation, while this event was queued.
      return withRunningPass(null, sequenceNr, deadBytes + size);
    }
    List<RecordBatch> batches = event.content().list();
    LogLayout written = runningPass.written();
    if (!batches.isEmpty()) {
      MaxTimestamp maxTimestamp = MaxTimestamp.of(batches, event.writtenAtMs());
      written =
          written.append(
              batches.get(0).baseOffset(),
              sequenceNr,
              size,
              maxTimestamp,
              /* startNewSpan= */ true);
    }
    if (event.completedRange() == null) {
      RunningPass next =
          new RunningPass(
              runningPass.startSequenceNr(),
              runningPass.pinnedSequenceNr(),
              runningPass.deadBytesAtStart(),
              written);
      return withRunningPass(next, sequenceNr, deadBytes);
    }
    return new CompactionState(
        written,
        event.completedRange(),
        runningPass.startSequenceNr(),
        sequenceNr,
        null,
        sequenceNr,
        deadBytes + bytes(),
        history.afterRewrite(
            event.completedRange(), Math.max(history.sweptAtMs() + 1, event.writtenAtMs())));
  }

  /**
   * Returns the state after all of the log's records were removed. If the log now copies another
   * replica's compacted log, the state records how far that replica has compacted.
   */
  CompactionState restart(LogRestarted event, long sequenceNr) {
    long sourceHighWatermark = event.cleanedHighWatermark();
    CompactedRange empty =
        new CompactedRange(
            /* startOffset= */ 0,
            /* endOffset= */ 0,
            sourceHighWatermark,
            /* firstDirtyOffset= */ 0,
            event.tombstonesRemovedBelow(),
            CompactedRange.Tombstones.NONE);
    return new CompactionState(
        LogLayout.EMPTY,
        empty,
        /* passStartSequenceNr= */ 0,
        /* passEndSequenceNr= */ sourceHighWatermark == 0 ? 0 : sequenceNr,
        /* runningPass= */ null,
        /* lastEventSequenceNr= */ 0,
        abandonPass().deadBytes + bytes(),
        history.truncatedTo(0).afterRewrite(empty, 0));
  }

  /** Drops the compacted events that contain only offsets below the log's new start. */
  CompactionState truncateFromStart(long startOffset) {
    if (layout.index().isEmpty()) {
      return this;
    }
    LogLayout kept = layout.dropBefore(startOffset, endOffset());
    return new CompactionState(
        kept,
        range,
        passStartSequenceNr,
        passEndSequenceNr,
        runningPass,
        lastEventSequenceNr,
        deadBytes + bytes() - kept.bytes(),
        history);
  }

  /** Returns a copy with the same compacted part of the log, and another running pass or none. */
  private CompactionState withRunningPass(
      @Nullable RunningPass pass, long newLastEventSequenceNr, long newDeadBytes) {
    return new CompactionState(
        layout,
        range,
        passStartSequenceNr,
        passEndSequenceNr,
        pass,
        newLastEventSequenceNr,
        newDeadBytes,
        history);
  }
}
