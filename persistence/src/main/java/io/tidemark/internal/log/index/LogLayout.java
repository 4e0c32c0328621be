package io.tidemark.internal.log.index;

/**
 * Locates a replica's record batches in the local journal, which is addressed by event sequence
 * numbers and knows nothing of offsets. It is immutable.
 *
 * <p>The log is divided into <em>spans</em>, runs of consecutive batches of typically 1 to 64 MiB.
 * For each span, the {@link OffsetIndex} has the first offset, the first event, the size and the
 * newest timestamp. Reads use that to find where to start, and retention by size deletes whole
 * spans, much as Kafka deletes segments.
 *
 * @param endPosition total size of all batches that were ever appended and not truncated from the
 *     end. After a truncation, it may still count some truncated batches of the last span
 * @param maxTimestamp the newest timestamp in the last span
 */
public record LogLayout(
    OffsetIndex index, TruncationHistory truncations, long endPosition, MaxTimestamp maxTimestamp) {
  public static final LogLayout EMPTY =
      new LogLayout(OffsetIndex.EMPTY, TruncationHistory.NONE, 0, MaxTimestamp.NONE);

  public static final long MIN_SPAN_BYTES = 1 << 20;

  /**
   * The maximum size at which a new span begins, which matches the journal's largest files. Space
   * is freed file by file, so smaller spans would not free more of it.
   */
  static final long MAX_SPAN_BYTES = 64 << 20;

  /** The target number of spans. A log gets more once its spans have reached the largest size. */
  private static final int TARGET_SPAN_COUNT = 256;

  /**
   * Returns the size at which the next span begins. It grows with the log to keep the index small.
   */
  private long spanBytes() {
    long targetBytes = bytes() / TARGET_SPAN_COUNT;
    return Math.max(MIN_SPAN_BYTES, Math.min(targetBytes, MAX_SPAN_BYTES));
  }

  LogLayout append(long baseOffset, long sequenceNr, int bytes, MaxTimestamp newestTimestamp) {
    return append(baseOffset, sequenceNr, bytes, newestTimestamp, /* startNewSpan= */ false);
  }

  /**
   * Adds the batches of one event to the last span, or begins a new span with them if that one is
   * full.
   *
   * @param startNewSpan whether to begin a new span in any case
   */
  public LogLayout append(
      long baseOffset,
      long sequenceNr,
      int bytes,
      MaxTimestamp newestTimestamp,
      boolean startNewSpan) {
    boolean needsNewSpan =
        startNewSpan
            || index.isEmpty()
            || endPosition - index.last().position() >= spanBytes()
            // Start a span after a truncation, so that reads need not scan the truncated events.
            || isFirstAfterTruncation(sequenceNr);
    if (needsNewSpan) {
      OffsetIndex newIndex = index.startSpan(baseOffset, sequenceNr, endPosition, maxTimestamp);
      return new LogLayout(newIndex, truncations, endPosition + bytes, newestTimestamp);
    }
    return new LogLayout(
        index, truncations, endPosition + bytes, maxTimestamp.max(newestTimestamp));
  }

  /**
   * Returns whether the event with this sequence number is the first append since the log was
   * truncated.
   */
  private boolean isFirstAfterTruncation(long sequenceNr) {
    if (truncations.list().isEmpty()) {
      return false;
    }
    long truncationSequenceNr =
        truncations.list().get(truncations.list().size() - 1).firstLiveSequenceNr();
    return index.last().sequenceNr() < truncationSequenceNr && truncationSequenceNr <= sequenceNr;
  }

  /**
   * Records a truncation, and drops the spans that begin at or after the log's new end.
   *
   * @param sequenceNr the sequence number of the truncation's event
   */
  public LogLayout truncateFromEnd(long endOffset, long sequenceNr) {
    OffsetIndex kept = index.truncateFromEnd(endOffset);
    TruncationHistory newTruncations = truncations.add(endOffset, sequenceNr);
    if (kept.size() == index.size()) {
      return new LogLayout(kept, newTruncations, endPosition, maxTimestamp);
    }
    return new LogLayout(
        kept,
        newTruncations,
        index.point(kept.size()).position(),
        kept.isEmpty() ? MaxTimestamp.NONE : kept.last().maxTimestamp());
  }

  /** Drops the spans before the one that contains the log's new start offset. */
  public LogLayout truncateFromStart(long startOffset) {
    return new LogLayout(
        index.truncateFromStart(startOffset),
        truncations.truncateFromStart(startOffset),
        endPosition,
        maxTimestamp);
  }

  /**
   * Drops the spans that contain only lower offsets. Unlike {@link #truncateFromStart}, it also
   * drops the last span if that ends at the offset.
   *
   * @param endOffset the offset at which the last span ends
   */
  public LogLayout dropBefore(long offset, long endOffset) {
    if (offset < endOffset) {
      return truncateFromStart(offset);
    }
    return new LogLayout(
        OffsetIndex.EMPTY, truncations.truncateFromStart(offset), endPosition, MaxTimestamp.NONE);
  }

  /** Returns whether the last span begins before this event. */
  public boolean lastSpanPrecedes(long sequenceNr) {
    return sequenceNr > 0 && !index.isEmpty() && index.last().sequenceNr() < sequenceNr;
  }

  /**
   * Returns whether removed batches may have outlasted the compaction pass that began with this
   * event, because a span begins before the event or the log was truncated after it.
   */
  public boolean mayHaveDeadBatchesAfterPass(long sequenceNr) {
    boolean hasOlderSpan = !index.isEmpty() && index.point(0).sequenceNr() < sequenceNr;
    return hasOlderSpan
        || truncations.list().stream()
            .anyMatch(truncation -> truncation.firstLiveSequenceNr() > sequenceNr);
  }

  /** Returns the total size of the batches in all spans. */
  public long bytes() {
    return endPosition - firstPosition();
  }

  /**
   * Returns the first offset of the span with this index, or {@code endOffset} for the index after
   * the last span.
   */
  public long offsetOf(int span, long endOffset) {
    return span == index.size() ? endOffset : index.point(span).offset();
  }

  /**
   * Drops all batches, because the event with this sequence number has emptied the log. Byte
   * positions continue from the old end.
   */
  public LogLayout restart(long sequenceNr) {
    return new LogLayout(
        OffsetIndex.EMPTY,
        TruncationHistory.NONE.add(Long.MIN_VALUE, sequenceNr),
        endPosition,
        MaxTimestamp.NONE);
  }

  /**
   * Returns the byte position of the first span, which is the total size of the batches that were
   * dropped before it.
   */
  public long firstPosition() {
    return index.isEmpty() ? endPosition : index.point(0).position();
  }

  private boolean isLastSpan(int span) {
    return span + 1 == index.size();
  }

  /** Returns the newest timestamp of the records in the span with this index. */
  public long maxTimestampOf(int span) {
    return (isLastSpan(span) ? maxTimestamp : index.point(span).maxTimestamp()).timestamp();
  }

  /** Returns the newest timestamp in any span, or {@link Long#MIN_VALUE} if there are none. */
  public long newestTimestamp() {
    return index.isEmpty()
        ? Long.MIN_VALUE
        : Math.max(index.last().maxTimestampSoFar(), maxTimestamp.timestamp());
  }

  /**
   * Returns how many of the oldest spans retention can delete, because the later spans already have
   * the size to keep.
   */
  public int spansBeyond(long retentionBytes) {
    int spans = 0;
    while (spans < index.size()) {
      long spanEndPosition = isLastSpan(spans) ? endPosition : index.point(spans + 1).position();
      if (endPosition - spanEndPosition < retentionBytes) {
        break;
      }
      spans++;
    }
    return spans;
  }

  /**
   * A part of the journal that may contain the requested record.
   *
   * @param fromSequenceNr the first event; −1 when there is none
   * @param untilSequenceNr the first event after the part
   * @param bytes approximate size of its batches
   */
  public record EventRange(long fromSequenceNr, long untilSequenceNr, long bytes) {
    private static final EventRange NONE =
        new EventRange(/* fromSequenceNr= */ -1, /* untilSequenceNr= */ -1, /* bytes= */ 0);
  }

  /**
   * Returns the events of the span with this offset, or of the first span for an earlier offset.
   */
  public EventRange eventRangeOf(long offset) {
    return index.isEmpty() ? EventRange.NONE : eventRangeOf(spanOf(offset));
  }

  /**
   * Returns the index of the span that contains the offset, or 0 for an offset before the first
   * span.
   */
  public int spanOf(long offset) {
    return Math.max(0, index.indexOf(offset));
  }

  /**
   * Returns the range of events in the span with this index. The range of the last span has no
   * upper limit.
   */
  private EventRange eventRangeOf(int span) {
    OffsetIndex.Point begin = index.point(span);
    if (isLastSpan(span)) {
      return new EventRange(begin.sequenceNr(), Long.MAX_VALUE, endPosition - begin.position());
    }
    OffsetIndex.Point end = index.point(span + 1);
    return new EventRange(begin.sequenceNr(), end.sequenceNr(), end.position() - begin.position());
  }

  /**
   * Returns the offset from which to search for the first record with this timestamp or a later
   * one, or {@link Long#MAX_VALUE} if there is no such record.
   */
  public long offsetForTimestamp(long timestamp) {
    int span = index.firstSpanForTimestamp(timestamp);
    if (span < index.size()) {
      return index.point(span).offset();
    }
    return maxTimestamp.timestamp() >= timestamp && !index.isEmpty()
        ? index.last().offset()
        : Long.MAX_VALUE;
  }
}
