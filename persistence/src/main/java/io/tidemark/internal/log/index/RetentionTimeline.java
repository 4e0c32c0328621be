package io.tidemark.internal.log.index;

import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells how old a log's records are, so that retention by time needs no disk read. A record's age
 * counts from its timestamp or from its append, whichever is later. The timeline maps offsets to
 * these times, independently of the journal events that hold the records, so compaction and repairs
 * do not change it. It is immutable.
 *
 * <p>To stay small, it joins neighbouring ranges of offsets as they grow older, as long as their
 * times differ by at most a twelfth of their age. A range that expires is as old as the retention
 * time, so its first record is at most a twelfth of that time late. This holds for every retention
 * time, including one that is set later.
 *
 * <p>Invariant: no record counts as older than it is. Only the last range can be <em>undated</em>,
 * which means that the time of its append is unknown. It does not expire, and gets the time of the
 * next append.
 */
public final class RetentionTimeline {
  public static final RetentionTimeline EMPTY = new RetentionTimeline(new long[0], List.of(), null);

  /** The times within a range may differ by its age divided by this number. */
  private static final int PRECISION = 12;

  /** Times that are this close always share a range, so that most appends add none. */
  private static final long MIN_WIDTH_MS = 50;

  /**
   * A timestamp that is further ahead of its append is not in milliseconds. It does not count,
   * because it would stop the partition's retention for good.
   */
  private static final long MAX_LEAD_MS = Duration.ofDays(10 * 365).toMillis();

  /** The limit on packed ranges. Ten years of steady appends need about 350. */
  private static final int MAX_PACKED_RANGES = 512;

  private static final int MAX_RECENT_RANGES = 16;

  /** The {@code earliestMs} of an undated range, whose {@code latestMs} is its newest timestamp. */
  private static final long UNDATED = Long.MAX_VALUE;

  private static final int FIELDS = 3;

  /** The fields of the oldest ranges, which as objects would need twice the heap. */
  private final long[] packed;

  /** The ranges after the packed ones. They are packed together, so that appends stay cheap. */
  private final List<DatedRange> recent;

  /** The range that the next append may extend; null if the timeline is empty. */
  private final @Nullable DatedRange last;

  private RetentionTimeline(long[] packed, List<DatedRange> recent, @Nullable DatedRange last) {
    this.packed = packed;
    this.recent = recent;
    this.last = last;
  }

  private static RetentionTimeline of(List<DatedRange> ranges) {
    return ranges.isEmpty()
        ? EMPTY
        : new RetentionTimeline(
            pack(ranges.subList(0, ranges.size() - 1)), List.of(), ranges.getLast());
  }

  /** Returns the time from which the age of a record counts. */
  public static long ageCountsFrom(long timestamp, long appendedAtMs) {
    return timestamp > appendedAtMs && timestamp - appendedAtMs <= MAX_LEAD_MS
        ? timestamp
        : appendedAtMs;
  }

  /** Returns the offset after the last record, or 0 if the timeline is empty. */
  public long endOffset() {
    return last == null ? 0 : last.endOffset();
  }

  /** Returns whether there are records, and the append time of all of them is unknown. */
  public boolean isUndated() {
    return size() == 1 && endsUndated();
  }

  private boolean endsUndated() {
    return last != null && last.earliestMs() == UNDATED;
  }

  /**
   * Adds appended batches.
   *
   * @param appendedAtMs the time of this append; negative if unknown
   * @param originalTimes the times of those records that were first appended somewhere else. They
   *     take precedence, because copying a record must not make it younger
   */
  public RetentionTimeline append(
      List<RecordBatch> batches, long appendedAtMs, List<DatedRange> originalTimes) {
    RetentionTimeline next = appendedAtMs < 0 ? this : dated(appendedAtMs);
    if (!originalTimes.isEmpty()) {
      long appendEndOffset = batches.getLast().nextOffset();
      for (DatedRange range : originalTimes) {
        long nowMs = appendedAtMs < 0 ? range.latestMs() : appendedAtMs;
        next = next.plus(range.below(appendEndOffset), nowMs);
      }
    }
    for (RecordBatch batch : batches) {
      if (appendedAtMs < 0) {
        next = next.plusUndated(batch.nextOffset(), batch.maxTimestamp());
      } else {
        long timeMs = ageCountsFrom(batch.maxTimestamp(), appendedAtMs);
        next = next.plus(DatedRange.at(batch.nextOffset(), timeMs), appendedAtMs);
      }
    }
    return next;
  }

  /** Adds the records up to an offset, of which only the newest timestamp is known. */
  public RetentionTimeline plusUndated(long endOffset, long maxTimestamp) {
    if (endOffset <= endOffset()) {
      return this;
    }
    DatedRange range = new DatedRange(endOffset, UNDATED, maxTimestamp);
    if (last != null && endsUndated()) {
      return new RetentionTimeline(packed, recent, last.join(range));
    }
    return startRange(range, last == null ? 0 : last.earliestMs());
  }

  /** Returns a timeline whose undated records, if any, count as appended at the given time. */
  public RetentionTimeline dated(long appendedByMs) {
    if (last == null || !endsUndated()) {
      return this;
    }
    long timeMs = ageCountsFrom(last.latestMs(), appendedByMs);
    return new RetentionTimeline(packed, recent, DatedRange.at(last.endOffset(), timeMs));
  }

  /** Adds a range, unless the timeline already covers its offsets. */
  public RetentionTimeline plus(DatedRange range, long nowMs) {
    if (range.endOffset() <= endOffset()) {
      return this;
    }
    if (endsUndated()) {
      return dated(range.latestMs()).plus(range, nowMs);
    }
    DatedRange joined = last == null ? range : last.join(range);
    return isPrecise(joined, nowMs)
        ? new RetentionTimeline(packed, recent, joined)
        : startRange(range, nowMs);
  }

  private RetentionTimeline startRange(DatedRange range, long nowMs) {
    if (last == null) {
      return new RetentionTimeline(packed, recent, range);
    }
    if (recent.size() == MAX_RECENT_RANGES) {
      return new RetentionTimeline(pack(thinOut(ranges(), nowMs)), List.of(), range);
    }
    List<DatedRange> longer = new ArrayList<>(recent);
    longer.add(last);
    return new RetentionTimeline(packed, List.copyOf(longer), range);
  }

  /** Returns whether the range's times are so close that its records may expire together. */
  public static boolean isPrecise(DatedRange range, long nowMs) {
    return hasWidthWithin(range, nowMs, /* tolerance= */ 1);
  }

  /** The arithmetic uses doubles, because producers' timestamps can overflow a difference. */
  private static boolean hasWidthWithin(DatedRange range, long nowMs, double tolerance) {
    double widthMs = (double) range.latestMs() - (double) range.earliestMs();
    double distanceMs = Math.abs((double) nowMs - (double) range.latestMs());
    return widthMs <= tolerance * Math.max((double) MIN_WIDTH_MS, distanceMs / PRECISION);
  }

  /** Joins the ranges that no longer need to be told apart, and more if there are too many. */
  private static List<DatedRange> thinOut(List<DatedRange> ranges, long nowMs) {
    List<DatedRange> thinned = joinNeighbours(ranges, nowMs, /* tolerance= */ 1);
    for (double tolerance = 1; thinned.size() > MAX_PACKED_RANGES; tolerance *= 2) {
      thinned = joinNeighbours(joinWaitingRanges(thinned), nowMs, tolerance);
    }
    return thinned;
  }

  private static List<DatedRange> joinNeighbours(
      List<DatedRange> ranges, long nowMs, double tolerance) {
    List<DatedRange> joined = new ArrayList<>();
    for (DatedRange range : ranges) {
      if (!joined.isEmpty() && hasWidthWithin(joined.getLast().join(range), nowMs, tolerance)) {
        joined.add(joined.removeLast().join(range));
      } else {
        joined.add(range);
      }
    }
    return joined;
  }

  /**
   * Gives the records behind a future timestamp the times of that record, for which they have to
   * wait anyway. A producer whose clock is ahead would otherwise add two ranges with each batch.
   */
  private static List<DatedRange> joinWaitingRanges(List<DatedRange> ranges) {
    List<DatedRange> joined = new ArrayList<>();
    for (DatedRange range : ranges) {
      if (!joined.isEmpty() && range.latestMs() <= joined.getLast().latestMs()) {
        DatedRange front = joined.removeLast();
        joined.add(new DatedRange(range.endOffset(), front.earliestMs(), front.latestMs()));
      } else {
        joined.add(range);
      }
    }
    return joined;
  }

  /**
   * Returns the offset below which the age of all records counts from before the given time, or 0
   * if there are no such records.
   */
  public long endOfRecordsBefore(long timeMs) {
    long endOffset = 0;
    for (int i = 0; i < size(); i++) {
      DatedRange range = range(i);
      if (range.earliestMs() == UNDATED || range.latestMs() >= timeMs) {
        break;
      }
      endOffset = range.endOffset();
    }
    return endOffset;
  }

  /** Returns whether the age of any range counts from before the given time. */
  public boolean hasRecordsBefore(long timeMs) {
    return datedRanges(0, endOffset()).stream().anyMatch(range -> range.latestMs() < timeMs);
  }

  /** Returns the dated ranges with records in [{@code fromOffset}, {@code untilOffset}). */
  public List<DatedRange> datedRanges(long fromOffset, long untilOffset) {
    List<DatedRange> found = new ArrayList<>();
    for (int i = size() - (endsUndated() ? 2 : 1); i >= 0; i--) {
      DatedRange range = range(i);
      if (range.endOffset() <= fromOffset) {
        break;
      }
      if (range.endOffset() >= untilOffset) {
        found.clear();
      }
      found.add(range.below(untilOffset));
    }
    return List.copyOf(found.reversed());
  }

  /** Drops the ranges that end at or before the log's new start offset. */
  public RetentionTimeline truncateFromStart(long startOffset) {
    if (last == null || range(0).endOffset() > startOffset) {
      return this;
    }
    return of(ranges().stream().filter(range -> range.endOffset() > startOffset).toList());
  }

  /** Drops the records from the log's new end offset on. */
  public RetentionTimeline truncateFromEnd(long endOffset) {
    List<DatedRange> kept = new ArrayList<>();
    for (DatedRange range : ranges()) {
      kept.add(range.below(endOffset));
      if (range.endOffset() >= endOffset) {
        break;
      }
    }
    return of(kept);
  }

  /** Returns the number of ranges. */
  public int size() {
    return packed.length / FIELDS + recent.size() + (last == null ? 0 : 1);
  }

  private DatedRange range(int index) {
    int field = index * FIELDS;
    if (field < packed.length) {
      return new DatedRange(packed[field], packed[field + 1], packed[field + 2]);
    }
    int recentIndex = index - packed.length / FIELDS;
    return recentIndex < recent.size() ? recent.get(recentIndex) : Objects.requireNonNull(last);
  }

  private List<DatedRange> ranges() {
    List<DatedRange> ranges = new ArrayList<>(size());
    for (int i = 0; i < size(); i++) {
      ranges.add(range(i));
    }
    return ranges;
  }

  private static long[] pack(List<DatedRange> ranges) {
    long[] fields = new long[ranges.size() * FIELDS];
    int field = 0;
    for (DatedRange range : ranges) {
      fields[field++] = range.endOffset();
      fields[field++] = range.earliestMs();
      fields[field++] = range.latestMs();
    }
    return fields;
  }

  /** Returns the number of bytes that {@link #put} writes. */
  public int sizeInBytes() {
    return Integer.BYTES + size() * DatedRange.BYTES + 1;
  }

  /**
   * Writes the ranges and how many of them are recent. With that number, a log that recovers from
   * its snapshot joins the same ranges as one that has kept running.
   */
  public void put(ByteBuffer out) {
    DatedRange.putAll(out, ranges());
    out.put((byte) recent.size());
  }

  public static RetentionTimeline get(ByteBuffer in) {
    List<DatedRange> ranges = DatedRange.getAll(in);
    int recentCount = in.get();
    if (ranges.isEmpty()) {
      return EMPTY;
    }
    int packedCount = ranges.size() - 1 - recentCount;
    if (recentCount < 0 || recentCount > MAX_RECENT_RANGES || packedCount < 0) {
      throw new IllegalArgumentException(
          "a timeline of %s ranges cannot have %s recent ones"
              .formatted(ranges.size(), recentCount));
    }
    return new RetentionTimeline(
        pack(ranges.subList(0, packedCount)),
        List.copyOf(ranges.subList(packedCount, ranges.size() - 1)),
        ranges.getLast());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RetentionTimeline that
        && Arrays.equals(packed, that.packed)
        && recent.equals(that.recent)
        && Objects.equals(last, that.last);
  }

  @Override
  public int hashCode() {
    return Objects.hash(Arrays.hashCode(packed), recent, last);
  }

  @Override
  public String toString() {
    return ranges().toString();
  }
}
