package io.tidemark.internal.log.index;

import io.tidemark.internal.record.encoding.BinarySearch;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/**
 * A sparse index from a log's offsets and timestamps to the events in the local journal that
 * contain the records. It has one {@link Point} for each <em>span</em>, a run of consecutive
 * batches, which keeps it small enough to stay in memory and be part of every Akka Persistence
 * snapshot of the log.
 *
 * <p>The index is immutable, and a changed copy shares most of its structure with the original.
 *
 * <p>Invariant: points strictly increase in offset and in their event's sequence number, and never
 * decrease in position, the total size of the preceding batches.
 */
public final class OffsetIndex {
  /** Size of one encoded span. Spans are the largest part of a large log's snapshot. */
  public static final int POINT_BYTES = 5 * 8;

  /**
   * The start of a span. The span ends at the next point.
   *
   * @param sequenceNr the event whose first record has {@code offset}
   * @param position total size of the live batches before the span, from the log's first one ever
   * @param maxTimestamp the newest timestamp in the span, which is set when the next span begins
   * @param maxTimestampSoFar the latest timestamp in this span and all earlier ones. It never
   *     decreases, which allows a binary search
   */
  public record Point(
      long offset,
      long sequenceNr,
      long position,
      MaxTimestamp maxTimestamp,
      long maxTimestampSoFar) {}

  public static final OffsetIndex EMPTY = new OffsetIndex(TreePVector.empty());

  private final PVector<Point> points;

  private OffsetIndex(PVector<Point> points) {
    this.points = points;
  }

  public int size() {
    return points.size();
  }

  public boolean isEmpty() {
    return points.isEmpty();
  }

  public Point point(int i) {
    return points.get(i);
  }

  Point last() {
    return points.get(size() - 1);
  }

  /**
   * Starts a new span.
   *
   * @param previousMaxTimestamp the newest timestamp in the previous span
   */
  OffsetIndex startSpan(
      long offset, long sequenceNr, long position, MaxTimestamp previousMaxTimestamp) {
    PVector<Point> completed =
        isEmpty() ? points : withMaxTimestamp(points, size() - 1, previousMaxTimestamp);
    return new OffsetIndex(completed).plus(offset, sequenceNr, position, MaxTimestamp.NONE);
  }

  /** Adds a point that was read from a snapshot. */
  public OffsetIndex plus(long offset, long sequenceNr, long position, MaxTimestamp maxTimestamp) {
    Point point = new Point(offset, sequenceNr, position, maxTimestamp, Long.MIN_VALUE);
    return new OffsetIndex(withMaxTimestamp(points.plus(point), size(), maxTimestamp));
  }

  /**
   * Sets the newest timestamp of the span at an index, and recomputes that span's running maximum.
   */
  private static PVector<Point> withMaxTimestamp(
      PVector<Point> points, int i, MaxTimestamp maxTimestamp) {
    Point point = points.get(i);
    long previousMax = i == 0 ? Long.MIN_VALUE : points.get(i - 1).maxTimestampSoFar();
    long maxSoFar = Math.max(previousMax, maxTimestamp.timestamp());
    return points.with(
        i, new Point(point.offset(), point.sequenceNr(), point.position(), maxTimestamp, maxSoFar));
  }

  /** Removes the spans that begin at or after the log's new end offset. */
  OffsetIndex truncateFromEnd(long endOffset) {
    PVector<Point> kept = points;
    while (!kept.isEmpty() && kept.get(kept.size() - 1).offset() >= endOffset) {
      kept = kept.minus(kept.size() - 1);
    }
    return kept == points ? this : new OffsetIndex(kept);
  }

  /** Removes points that are not needed to find {@code startOffset} or later offsets. */
  OffsetIndex truncateFromStart(long startOffset) {
    int dropped = indexOf(startOffset);
    if (dropped <= 0) {
      return this;
    }
    PVector<Point> kept = points;
    for (int i = 0; i < dropped; i++) {
      kept = kept.minus(0);
    }
    // Recompute the running maximum of the timestamps, which may have come from a removed span.
    for (int i = 0; i < kept.size(); i++) {
      PVector<Point> corrected = withMaxTimestamp(kept, i, kept.get(i).maxTimestamp());
      if (corrected.get(i).maxTimestampSoFar() == kept.get(i).maxTimestampSoFar()) {
        break;
      }
      kept = corrected;
    }
    return new OffsetIndex(kept);
  }

  /**
   * Returns the index of the first span that begins after the event, or the number of spans if
   * there is none.
   */
  public int firstSpanAfterEvent(long sequenceNr) {
    return BinarySearch.firstIndex(points, point -> point.sequenceNr() > sequenceNr);
  }

  /** Returns whether a span begins with an event in this inclusive range. */
  public boolean beginsSpanIn(long firstSequenceNr, long lastSequenceNr) {
    return firstSpanAfterEvent(firstSequenceNr - 1) < firstSpanAfterEvent(lastSequenceNr);
  }

  /**
   * Returns the index of the span that contains the offset, or −1 if the first span begins after
   * it.
   */
  int indexOf(long offset) {
    return BinarySearch.firstIndex(points, point -> point.offset() > offset) - 1;
  }

  /**
   * Returns the index of the first span that has a record with this timestamp or a later one, or
   * the number of spans if there is none.
   */
  int firstSpanForTimestamp(long timestamp) {
    return BinarySearch.firstIndex(points, point -> point.maxTimestampSoFar() >= timestamp);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof OffsetIndex that && points.equals(that.points);
  }

  @Override
  public int hashCode() {
    return points.hashCode();
  }
}
