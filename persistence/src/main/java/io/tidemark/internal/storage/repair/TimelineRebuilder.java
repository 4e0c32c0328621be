package io.tidemark.internal.storage.repair;

import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.record.RecordBatch;
import java.io.IOException;
import java.util.List;

/**
 * Builds the {@link RetentionTimeline} of a log whose snapshot has none, as the snapshots of
 * release 0.1.0 do, from the append times in the log's events.
 *
 * <p>Reading a large log completely would delay the node's start for too long. All records of a
 * span were appended between its first event and that of the next span, so a span is read only if
 * those two times are too far apart. Compacted batches have lost their append times, and count as
 * appended at the last compaction or at the next known append, whichever is earlier.
 */
public final class TimelineRebuilder {
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final JournalEntrySource source;
  private final String persistenceId;
  private final LogState log;
  private final LogLayout layout;
  private final long nowMs;
  private RetentionTimeline timeline = RetentionTimeline.EMPTY;

  private TimelineRebuilder(
      JournalEntrySource source, String persistenceId, LogState log, long nowMs) {
    this.source = source;
    this.persistenceId = persistenceId;
    this.log = log;
    this.layout = log.layout();
    this.nowMs = nowMs;
  }

  /**
   * Returns the log's timeline, whose last records may be undated. Blocks on the disk.
   *
   * @param nowMs the current time, which decides only how precise the timeline is
   */
  public static RetentionTimeline rebuild(
      JournalEntrySource source, String persistenceId, LogState log, long nowMs)
      throws IOException {
    return new TimelineRebuilder(source, persistenceId, log, nowMs).rebuild();
  }

  private RetentionTimeline rebuild() throws IOException {
    int spans = layout.index().size();
    long firstAppendMs = spans == 0 ? UNKNOWN : firstAppendFrom(0);
    addCompactedPart(firstAppendMs);
    if (spans > 0) {
      addSpans(0, spans, firstAppendMs, UNKNOWN);
    }
    return timeline.plusUndated(log.endOffset(), -1).truncateFromStart(log.startOffset());
  }

  /** Adds the compacted records whose original events the log no longer needs. */
  private void addCompactedPart(long nextAppendMs) {
    CompactionState compaction = log.compaction();
    long sweptAtMs = compaction.history().sweptAtMs();
    long appendedByMs = sweptAtMs > 0 ? Math.min(sweptAtMs, nextAppendMs) : nextAppendMs;
    LogLayout compacted = compaction.layout();
    for (int span = 0; span < compacted.index().size(); span++) {
      long endOffset =
          Math.min(
              compacted.offsetOf(span + 1, compaction.endOffset()),
              layout.offsetOf(0, log.endOffset()));
      long timestamp = compacted.maxTimestampOf(span);
      timeline =
          appendedByMs == UNKNOWN
              ? timeline.plusUndated(endOffset, timestamp)
              : timeline.plus(
                  DatedRange.at(
                      endOffset, RetentionTimeline.ageCountsFrom(timestamp, appendedByMs)),
                  nowMs);
    }
  }

  /** Adds the spans [{@code from}, {@code until}), which were appended between the two times. */
  private void addSpans(int from, int until, long fromMs, long untilMs) throws IOException {
    long latestMs = untilMs;
    for (int span = from; span < until; span++) {
      latestMs = Math.max(latestMs, layout.maxTimestampOf(span));
    }
    DatedRange range = new DatedRange(layout.offsetOf(until, log.endOffset()), fromMs, latestMs);
    if (fromMs <= untilMs && untilMs != UNKNOWN && RetentionTimeline.isPrecise(range, nowMs)) {
      timeline = timeline.plus(range, nowMs);
    } else if (until - from == 1) {
      addEventsOf(from);
    } else {
      int middle = (from + until) >>> 1;
      long middleMs = firstAppendFrom(middle);
      addSpans(from, middle, fromMs, middleMs);
      addSpans(middle, until, middleMs, untilMs);
    }
  }

  /** Returns the first known append time in this span or a later one, or {@link #UNKNOWN}. */
  private long firstAppendFrom(int span) throws IOException {
    long[] timeMs = {UNKNOWN};
    source.read(
        persistenceId,
        layout.index().point(span).sequenceNr(),
        (sequenceNr, payload) -> {
          if (LogEventCodec.decode(payload.duplicate()) instanceof BatchesAppended appended
              && appended.appendedAtMs() >= 0) {
            timeMs[0] = appended.appendedAtMs();
          }
          return timeMs[0] == UNKNOWN;
        });
    return timeMs[0];
  }

  private void addEventsOf(int span) throws IOException {
    LogLayout.EventRange events = layout.eventRangeOf(layout.index().point(span).offset());
    long untilSequenceNr = Math.min(events.untilSequenceNr(), log.sequenceNr() + 1);
    source.read(
        persistenceId,
        events.fromSequenceNr(),
        (sequenceNr, payload) -> {
          if (sequenceNr < untilSequenceNr
              && LogEventCodec.decode(payload.duplicate()) instanceof BatchesAppended appended) {
            addEvent(sequenceNr, appended);
          }
          return sequenceNr + 1 < untilSequenceNr;
        });
    // The span's events may have been deleted since the snapshot was taken.
    timeline =
        timeline.plusUndated(
            layout.offsetOf(span + 1, log.endOffset()), layout.maxTimestampOf(span));
  }

  private void addEvent(long sequenceNr, BatchesAppended event) {
    List<RecordBatch> live =
        event.content().list().stream()
            .filter(batch -> layout.truncations().isLive(batch.baseOffset(), sequenceNr))
            .toList();
    if (!live.isEmpty()) {
      timeline = timeline.append(live, event.appendedAtMs(), event.originalTimes());
    }
  }
}
