package io.tidemark.internal.format;

import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive records of a log, with the times from which retention counts their age. For each
 * record, that is its timestamp or the time of its first append, whichever is later. In a list,
 * each range begins where the previous one ends. Times are in ms since the epoch.
 *
 * @param endOffset the offset after the range's last record
 * @param earliestMs no record's age counts from an earlier time
 * @param latestMs no record's age counts from a later time, so retention uses this time for all
 */
@SinceFeatureLevel(2)
public record DatedRange(long endOffset, long earliestMs, long latestMs) {
  public static final int BYTES = 3 * Long.BYTES;

  /** Returns a range whose records all count their age from the same time. */
  public static DatedRange at(long endOffset, long timeMs) {
    return new DatedRange(endOffset, timeMs, timeMs);
  }

  /** Returns the range that covers this one and the one that follows it. */
  public DatedRange join(DatedRange next) {
    return new DatedRange(
        next.endOffset, Math.min(earliestMs, next.earliestMs), Math.max(latestMs, next.latestMs));
  }

  /** Returns this range without the records from the offset on. */
  public DatedRange below(long offset) {
    return offset < endOffset ? new DatedRange(offset, earliestMs, latestMs) : this;
  }

  /** Returns the number of bytes that {@link #putAll} writes. */
  public static int sizeOf(List<DatedRange> ranges) {
    return Integer.BYTES + ranges.size() * BYTES;
  }

  public static void putAll(ByteBuffer out, List<DatedRange> ranges) {
    out.putInt(ranges.size());
    for (DatedRange range : ranges) {
      out.putLong(range.endOffset).putLong(range.earliestMs).putLong(range.latestMs);
    }
  }

  /** Reads what {@link #putAll} wrote. Returns no ranges if the buffer ends before this field. */
  public static List<DatedRange> getAll(ByteBuffer in) {
    if (!in.hasRemaining()) {
      return List.of();
    }
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / BYTES) {
      throw new BufferUnderflowException();
    }
    List<DatedRange> ranges = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      ranges.add(new DatedRange(in.getLong(), in.getLong(), in.getLong()));
    }
    return List.copyOf(ranges);
  }
}
