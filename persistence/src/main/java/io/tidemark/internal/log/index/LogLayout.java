package io.tidemark.internal.log.index;

/**
 * Locates a replica's record batches in the local journal, which is addressed by event sequence
 * numbers and knows nothing of offsets. It is immutable.
 *
 * <p>The log is divided into <em>spans</em>, runs of consecutive batches of typically 1 to 64 MiB.
 * For each span, the {@link OffsetIndex} has the first offset, the first event, the size and the
 * newest timestamp. Reads use that to find where to start, and retention deletes whole spans, much
 * as Kafka deletes segments.
 *
 * @param endPosition total size of all batches that were ever appended and not truncated from the
 *     end. After a truncation, it may still count some truncated batches of the last span
 * @param maxTimestamp the newest timestamp in the last span
 */
public record LogLayout(
    OffsetIndex index, TruncationHistory truncations, long endPosition, MaxTimestamp maxTimestamp) {
  public static final LogLayout EMPTY =
      new LogLayout(OffsetIndex.EMPTY, TruncationHistory.NONE, 0, MaxTimestamp.OF_NONE);

  public static final long SMALLEST_SPAN = 1 << 20;

  /**
   * Matches the journal's largest files. Space is freed file by file, so smaller spans would not
   * free more of it.
   */
  static final long LARGEST_SPAN = 64 << 20;

  /** The target number of spans. A log gets more once its spans have reached the largest size. */
  private static final int SPANS = 256;

  /**
   * Returns the size at which the next span begins. It grows with the log to keep the index small.
   */
  private long spanBytes() {
    long share = bytes() / SPANS;
    return Math.max(SMALLEST_SPAN, Math.min(share, LARGEST_SPAN));
  }

  LogLayout append(long baseOffset, long sequenceNr, int bytes, MaxTimestamp records) {
    return append(baseOffset, sequenceNr, bytes, records, false);
  }

  public LogLayout append(
      long baseOffset, long sequenceNr, int bytes, MaxTimestamp records, boolean newSpan) {
    boolean due =
        newSpan
            || index.isEmpty()
            || endPosition - index.last().position() >= spanBytes()
            // Start a span after a truncation, so that reads need not scan the truncated events.
            || isFirstAfterTruncation(sequenceNr);
    return due
        ? new LogLayout(
            index.add(baseOffset, sequenceNr, endPosition, maxTimestamp),
            truncations,
            endPosition + bytes,
            records)
        : new LogLayout(index, truncations, endPosition + bytes, maxTimestamp.and(records));
  }

  private boolean isFirstAfterTruncation(long sequenceNr) {
    if (truncations.list().isEmpty()) {
      return false;
    }
    long lastCut = truncations.list().get(truncations.list().size() - 1).firstLiveSequenceNr();
    return index.last().sequenceNr() < lastCut && lastCut <= sequenceNr;
  }

  public LogLayout truncateFromEnd(long endOffset, long sequenceNr) {
    OffsetIndex kept = index.truncateFromEnd(endOffset);
    TruncationHistory cut = truncations.add(endOffset, sequenceNr);
    if (kept.size() == index.size()) {
      return new LogLayout(kept, cut, endPosition, maxTimestamp);
    }
    return new LogLayout(
        kept,
        cut,
        index.point(kept.size()).position(),
        kept.isEmpty() ? MaxTimestamp.OF_NONE : kept.last().maxTimestamp());
  }

  public LogLayout truncateFromStart(long startOffset) {
    return new LogLayout(
        index.truncateFromStart(startOffset),
        truncations.truncateFromStart(startOffset),
        endPosition,
        maxTimestamp);
  }

  /** Like {@link #truncateFromStart}, but also drops the last span if it ends at the offset. */
  public LogLayout dropBefore(long offset, long endOffset) {
    return offset < endOffset
        ? truncateFromStart(offset)
        : new LogLayout(
            OffsetIndex.EMPTY,
            truncations.truncateFromStart(offset),
            endPosition,
            MaxTimestamp.OF_NONE);
  }

  /** Returns whether the last span begins before this event. */
  public boolean lastSpanPrecedes(long sequenceNr) {
    return sequenceNr > 0 && !index.isEmpty() && index.last().sequenceNr() < sequenceNr;
  }

  /**
   * Returns whether removed batches may have outlasted the compaction pass that began with this
   * event, because a span begins before the event or the log was truncated after it.
   */
  public boolean hasDeadBatchesAround(long sequenceNr) {
    return !index.isEmpty() && index.point(0).sequenceNr() < sequenceNr
        || truncations.list().stream().anyMatch(cut -> cut.firstLiveSequenceNr() > sequenceNr);
  }

  /** Size of all spans. */
  public long bytes() {
    return endPosition - firstPosition();
  }

  /** The offset at which a span begins; {@code endOffset} after the last one. */
  public long offsetOf(int span, long endOffset) {
    return span == index.size() ? endOffset : index.point(span).offset();
  }

  /** Drops all batches; positions continue from the old end. */
  public LogLayout restart(long sequenceNr) {
    return new LogLayout(
        OffsetIndex.EMPTY,
        TruncationHistory.NONE.add(Long.MIN_VALUE, sequenceNr),
        endPosition,
        MaxTimestamp.OF_NONE);
  }

  /** Total size of the batches before the first one that is still needed. */
  public long firstPosition() {
    return index.isEmpty() ? endPosition : index.point(0).position();
  }

  private boolean isLast(int span) {
    return span + 1 == index.size();
  }

  /**
   * How many spans at the start can be deleted.
   *
   * @param retentionBytes size of the batches to keep; −1 keeps all
   * @param oldestTimestamp records with this timestamp or a later one are kept too
   */
  public int expiredSpans(long retentionBytes, long oldestTimestamp) {
    int expired = 0;
    while (expired < index.size()) {
      boolean isLast = isLast(expired);
      long behind = isLast ? endPosition : index.point(expired + 1).position();
      boolean tooMuch = retentionBytes >= 0 && endPosition - behind >= retentionBytes;
      MaxTimestamp records = isLast ? maxTimestamp : index.point(expired).maxTimestamp();
      if (!tooMuch && records.agesFrom() >= oldestTimestamp) {
        break;
      }
      expired++;
    }
    return expired;
  }

  /**
   * A part of the journal that may contain the requested record.
   *
   * @param from the first event; −1 when there is none
   * @param until the first event after the part
   * @param bytes approximate size of its batches
   */
  public record EventRange(long from, long until, long bytes) {
    private static final EventRange NONE = new EventRange(-1, -1, 0);
  }

  /**
   * Returns the events of the span with this offset, or of the first span for an earlier offset.
   */
  public EventRange placeOf(long offset) {
    return index.isEmpty() ? EventRange.NONE : placeOf(spanOf(offset));
  }

  /** The number of the span that has an offset. */
  public int spanOf(long offset) {
    return Math.max(0, index.indexOf(offset));
  }

  private EventRange placeOf(int span) {
    OffsetIndex.Point begin = index.point(span);
    return isLast(span)
        ? new EventRange(begin.sequenceNr(), Long.MAX_VALUE, endPosition - begin.position())
        : new EventRange(
            begin.sequenceNr(),
            index.point(span + 1).sequenceNr(),
            index.point(span + 1).position() - begin.position());
  }

  /**
   * The offset from which to search for the first record with this timestamp or a later one; {@link
   * Long#MAX_VALUE} if there is none.
   */
  public long offsetForTimestamp(long timestamp) {
    int span = index.firstAtOrAfter(timestamp);
    if (span < index.size()) {
      return index.point(span).offset();
    }
    return maxTimestamp.timestamp() >= timestamp && !index.isEmpty()
        ? index.last().offset()
        : Long.MAX_VALUE;
  }
}
