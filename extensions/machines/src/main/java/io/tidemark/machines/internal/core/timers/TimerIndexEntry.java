package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.stream.StreamHead;
import io.tidemark.machines.internal.core.model.TimerRecord;

/**
 * The in-memory entry for a durable timer: when it is due, and the log offset of its full record.
 * It is packed into two longs, because a partition can have millions of timers. Entries are ordered
 * by due time, and then by offset.
 *
 * @param bits the packed fields, starting at the most significant bit: the due time in
 *     milliseconds, the base-2 logarithm of the record's size, the number of failed attempts under
 *     this leader, and whether the due time is wall-clock time rather than a reading of {@code
 *     MonotonicClusterTime}, the clock that measures timer delays across failovers
 */
public record TimerIndexEntry(long bits, long offset) implements Comparable<TimerIndexEntry> {

  private static final int MAX_FAILURES = 7;
  private static final long INITIAL_BACKOFF_MS = SECONDS.toMillis(1);
  private static final long MAX_BACKOFF_MS = MINUTES.toMillis(1);
  private static final int SIZE_SHIFT = 4;
  private static final int TIME_SHIFT = 9;
  private static final long MAX_DUE_MS = Long.MAX_VALUE >> TIME_SHIFT;

  /**
   * What a timer waits for. {@link #TIME} uses wall-clock time, and the others monotonic cluster
   * time.
   */
  public enum Kind {
    DELAY,
    TIME,
    RETRY
  }

  /** Creates the entry for a timer whose record has this offset and size. */
  static TimerIndexEntry of(TimerRecord record, long offset, int bytes) {
    boolean isWallClockTime = record.timer().atMs() >= 0;
    // Add 1 ms, because the start time was rounded down and a delay must never end early.
    long dueMs =
        isWallClockTime
            ? record.timer().atMs()
            : record.startedMs() + 1 + Math.min(record.timer().delayMs(), MAX_DUE_MS);
    return new TimerIndexEntry(packTimeAndSize(dueMs, bytes) | (isWallClockTime ? 1 : 0), offset);
  }

  /** Converts the two numbers that the timer index stores into an entry. */
  static TimerIndexEntry of(StreamHead entry) {
    return new TimerIndexEntry(entry.sequenceNr(), entry.offset());
  }

  private static long packTimeAndSize(long dueMs, int bytes) {
    long sizeLog2 = (long) Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1);
    return (Math.min(dueMs, MAX_DUE_MS) << TIME_SHIFT) | (sizeLog2 << SIZE_SHIFT);
  }

  /** Returns this entry with another due time, in monotonic cluster time. */
  TimerIndexEntry rescheduled(long dueMs, int failures) {
    return new TimerIndexEntry(
        packTimeAndSize(dueMs, bytes()) | (2L * Math.min(failures, MAX_FAILURES)), offset);
  }

  /** Returns the entry for the next attempt, with exponential backoff. */
  TimerIndexEntry afterFailure(long nowMs) {
    long backoffMs = Math.min(INITIAL_BACKOFF_MS << failures(), MAX_BACKOFF_MS);
    return rescheduled(nowMs + backoffMs, failures() + 1);
  }

  public long dueMs() {
    return bits >> TIME_SHIFT;
  }

  /** Returns the record's size, rounded up to a power of two. */
  int bytes() {
    return 1 << ((bits >> SIZE_SHIFT) & 31);
  }

  /** Returns the number of failed attempts, capped where the backoff stops growing. */
  int failures() {
    return (int) (bits >> 1) & MAX_FAILURES;
  }

  public Kind kind() {
    if (failures() > 0) {
      return Kind.RETRY;
    }
    return (bits & 1) == 0 ? Kind.DELAY : Kind.TIME;
  }

  @Override
  public int compareTo(TimerIndexEntry other) {
    int byTime = Long.compare(dueMs(), other.dueMs());
    return byTime != 0 ? byTime : Long.compare(offset, other.offset);
  }
}
