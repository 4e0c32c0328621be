package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.stream.StreamHead;
import io.tidemark.machines.internal.core.model.TimerRecord;

/**
 * The in-memory entry for a durable timer or external call: when it is due, and the log offset of
 * its full record. It is packed into two longs, because a partition can have millions of timers.
 * Entries are ordered by due time, and then by offset.
 *
 * @param bits the packed fields, starting at the most significant bit: the due time in
 *     milliseconds, a number that identifies an external call's Java class, the base-2 logarithm of
 *     the record's size, the number of failed attempts under this leader, and whether the due time
 *     is wall-clock time rather than a reading of {@code MonotonicClusterTime}, the clock that
 *     measures timer delays across failovers
 */
public record TimerIndexEntry(long bits, long offset) implements Comparable<TimerIndexEntry> {
  static final int MAX_CALL_CLASS = 255;

  private static final int MAX_FAILURES = 7;
  private static final long INITIAL_BACKOFF_MS = SECONDS.toMillis(1);
  private static final long MAX_BACKOFF_MS = MINUTES.toMillis(1);
  private static final int SIZE_SHIFT = 4;
  private static final int CLASS_SHIFT = 9;
  private static final int TIME_SHIFT = 17;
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
    if (record.progress() != null) {
      // The result or failure of a call has no delay to wait for.
      return new TimerIndexEntry(packTimeAndSize(record.startedMs(), bytes), offset);
    }
    boolean isWallClockTime = record.timer().atMs() >= 0;
    // Add 1 ms, because the start time was rounded down and a delay must never end early.
    long dueMs =
        isWallClockTime
            ? record.timer().atMs()
            : record.startedMs() + 1 + Math.min(record.timer().delayMs(), MAX_DUE_MS);
    return new TimerIndexEntry(packTimeAndSize(dueMs, bytes) | (isWallClockTime ? 1 : 0), offset);
  }

  /** Creates the entry for an external call, which is due as soon as it is committed. */
  static TimerIndexEntry ofCall(TimerRecord record, long offset, int bytes, int callClass) {
    return new TimerIndexEntry(
        packTimeAndSize(record.startedMs(), bytes) | ((long) callClass << CLASS_SHIFT), offset);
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
  public TimerIndexEntry rescheduled(long dueMs, int failures) {
    long callClassBits = (long) callClass() << CLASS_SHIFT;
    return new TimerIndexEntry(
        packTimeAndSize(dueMs, bytes()) | callClassBits | (2L * Math.min(failures, MAX_FAILURES)),
        offset);
  }

  /**
   * Returns the entry for the next attempt, with exponential backoff and, for external calls,
   * jitter.
   */
  TimerIndexEntry afterFailure(long nowMs) {
    long backoffMs = Math.min(INITIAL_BACKOFF_MS << failures(), MAX_BACKOFF_MS);
    long jitterMs =
        isCall() ? (((offset + nowMs) * 0x9E3779B97F4A7C15L) >>> 32) % (backoffMs / 2) : 0;
    return rescheduled(nowMs + backoffMs - jitterMs, failures() + 1);
  }

  public long dueMs() {
    return bits >> TIME_SHIFT;
  }

  /**
   * Returns whether the entry has no due time, like a message that waits behind a failed one, or a
   * call that has no attempts left.
   */
  public boolean isNeverDue() {
    return dueMs() == MAX_DUE_MS;
  }

  /**
   * Returns the number that {@link PendingExternalCalls} gave the call's class, or 0 if this entry
   * is not an external call.
   */
  int callClass() {
    return (int) (bits >> CLASS_SHIFT) & MAX_CALL_CLASS;
  }

  /**
   * Returns the index of the queue in which this external call waits. Each class of call has two
   * queues: one for first attempts, and one for retries.
   */
  int callQueueIndex() {
    return 2 * (callClass() - 1) + Integer.signum(failures());
  }

  /** Returns whether an operator has asked to retry this parked work now. */
  boolean isRetryRequested() {
    return failures() > 0 && dueMs() == 0;
  }

  boolean isCall() {
    return callClass() > 0;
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
