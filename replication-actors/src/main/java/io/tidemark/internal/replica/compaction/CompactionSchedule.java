package io.tidemark.internal.replica.compaction;

import io.tidemark.internal.log.CleanedRange.Tombstones;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.log.compaction.CleanerProgress.Marked;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.replica.model.ReplicaInput;

/**
 * Decides when a log needs a pass, and whether a pass should sweep. It remembers the last mark, so
 * that a log without dead records is not read again and again. After a restart it marks once more.
 *
 * <p>All times are in ms. {@code now} is monotonic, and {@code wallClockMs} counts from the epoch.
 */
final class CompactionSchedule {
  private static final long DAY_MS = 86_400_000;

  /**
   * A pass costs several flushes. So fewer new bytes start one only after {@link #SMALL_PASS_MS}.
   */
  static final long SMALL_PASS_BYTES = 1 << 20;

  private static final long SMALL_PASS_MS = 300_000;
  private static final long LEAST_PERIOD_MS = 50;

  /**
   * After a pass, an internal topic rests for this many new bytes, or for {@link #REST_MS}. A busy
   * log with a small state would otherwise copy that state several times a second.
   */
  private static final long REST_BYTES = 64 << 20;

  private static final long REST_MS = 10_000;

  /** Well above the default of {@code min-free-space}, so that resting logs do not stop writes. */
  private static final long REST_FREE_BYTES = 1 << 30;

  /** Each pass begins a file. A sweep after this many passes merges them. */
  private static final int MAX_WITHOUT_SWEEP = 100;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /**
   * A log at one moment.
   *
   * @param cleanable records below this offset may replace others
   */
  record LogObservation(
      LogState log, long cleanable, long noLagBytes, long now, long wallClockMs) {}

  private final CompactionSettings settings;
  private final boolean isInternal;
  private final long createdAt;

  /**
   * The last mark: its start, its first dirty offset, and the bytes that were appended before it.
   */
  private long markedAt = NEVER;

  private long markedAtWallClockMs = NEVER;
  private long markedTo;
  private long markedBytes;
  private long markedNoLagBytes;

  /** The records that the last mark had to leave: their size, and the first one's timestamp. */
  private long leftBytes;

  private long youngTimestamp = Long.MIN_VALUE;
  private boolean partial;
  private int withoutSweep;

  CompactionSchedule(CompactionSettings settings, boolean isInternal, LogState log, long now) {
    this.isInternal = isInternal;
    this.settings = settings;
    this.createdAt = now;
    forget(log);
  }

  /** Knows only what the log says about its last sweep. */
  void forget(LogState log) {
    markedTo = log.cleaning().range().firstDirty();
    markedBytes = log.bytes() - (log.liveBytes() - log.cleaning().bytes());
    leftBytes = markedTo < log.cleaning().end() ? log.cleaning().bytes() : 0;
    youngTimestamp = Long.MIN_VALUE;
    partial = false;
  }

  CompactionSettings settings() {
    return settings;
  }

  /**
   * The time between two passes over a log that changes. The maximum lag must have room for two
   * passes, because an open transaction can keep a file until the second one.
   */
  long periodMs() {
    long max = settings.maxLagMs();
    long period = Math.max((max - settings.minLagMs()) / 4, max / 32);
    return Math.max(LEAST_PERIOD_MS, Math.min(period, DAY_MS));
  }

  boolean isDue(LogObservation at, ReplicaInput.Disk disk) {
    return isUrgent(at)
        || partial
        || !rests(at, disk) && (isDirty(at) || isDirtyWithoutLag(at))
        || hasNews(at) && at.now() - Math.max(markedAt, createdAt) >= DAY_MS
        || tombstonesAreDue(at);
  }

  /**
   * Returns whether a due pass may wait for replicas that are down. The first one after a start
   * may, because the next node of a rolling restart would otherwise have to copy the log.
   */
  boolean mayWait(LogObservation at) {
    return !isUrgent(at) || markedAt == NEVER && at.now() - createdAt < periodMs();
  }

  /** Returns whether the maximum lag requires a pass. */
  private boolean isUrgent(LogObservation at) {
    if (!settings.hasMaxLag() || at.now() - markedAt < periodMs()) {
      return false;
    }
    // The first pass also erases write-ahead files, which passes without a maximum lag have left.
    boolean first = markedAt == NEVER && at.log().cleaning().pass() > 0;
    return first || hasNews(at) || at.log().hasResidue() && at.cleanable() == at.log().endOffset();
  }

  private boolean hasNews(LogObservation at) {
    return at.cleanable() > Math.max(markedTo, at.log().startOffset())
        && youngTimestamp <= youngAfter(at);
  }

  private long youngAfter(LogObservation at) {
    return settings.minLagMs() == 0 ? Long.MAX_VALUE : at.wallClockMs() - settings.minLagMs();
  }

  long restEndsAt() {
    return isInternal ? markedAt + REST_MS : NEVER;
  }

  private boolean rests(LogObservation at, ReplicaInput.Disk disk) {
    return at.now() < restEndsAt()
        && at.log().bytes() - markedBytes < REST_BYTES
        && !disk.nearlyFull()
        && disk.freeBytes() >= 2 * at.log().liveBytes() + REST_FREE_BYTES;
  }

  private boolean isDirty(LogObservation at) {
    long sinceMark = at.now() - markedAt;
    long dirty =
        at.log().bytes() - markedBytes + (sinceMark >= settings.minLagMs() ? leftBytes : 0);
    return hasNews(at)
        && dirty >= settings.minCleanableDirtyRatio() * at.log().liveBytes()
        && (dirty >= SMALL_PASS_BYTES || sinceMark >= SMALL_PASS_MS);
  }

  private boolean isDirtyWithoutLag(LogObservation at) {
    // The count begins again when the state is loaded again.
    long fresh = at.noLagBytes() - (at.noLagBytes() < markedNoLagBytes ? 0 : markedNoLagBytes);
    return fresh >= SMALL_PASS_BYTES
        && fresh >= settings.minCleanableDirtyRatio() * at.log().liveBytes();
  }

  private boolean tombstonesAreDue(LogObservation at) {
    return haveExpired(at.log(), at.wallClockMs())
        && (!hasNews(at) || !haveExpired(at.log(), markedAtWallClockMs));
  }

  private boolean haveExpired(LogState log, long wallClockMs) {
    Tombstones expiring = log.cleaning().range().expiring();
    return !expiring.isEmpty() && wallClockMs - expiring.since() >= settings.deleteRetentionMs();
  }

  /**
   * @param limit see {@link ReplicaInput.LimitCompaction}
   */
  CompactionPassPlan.Retained retained(LogObservation at, long limit) {
    return new CompactionPassPlan.Retained(
        limit, youngAfter(at), !haveExpired(at.log(), at.wallClockMs()), isInternal);
  }

  /**
   * With the default ratio, a sweep needs a third of the bytes to be dead. It then writes at most
   * two bytes for each byte that it frees.
   *
   * @param at when the mark began
   * @param erases whether every dead record must leave the disk
   */
  boolean isWorthSweeping(LogObservation at, Marked marked, boolean erases) {
    CleanerProgress.Bytes bytes = marked.bytes();
    // Only a sweep lets tombstones begin to expire.
    long gain =
        bytes.dead() + (at.log().cleaning().range().expiring().isEmpty() ? bytes.tombstones() : 0);
    double share = erases ? 0 : Math.min(0.5, settings.minCleanableDirtyRatio()) * 2 / 3;
    return gain > 0 && gain >= share * bytes.all()
        || erases && at.log().hasResidue()
        || haveExpired(at.log(), at.wallClockMs()) && !hasNews(at)
        || marked.partial()
        || withoutSweep >= MAX_WITHOUT_SWEEP;
  }

  /**
   * @param at when the mark began
   */
  void passEnded(LogObservation at, Marked marked, boolean swept) {
    markedAt = at.now();
    markedAtWallClockMs = at.wallClockMs();
    markedTo = marked.firstDirty();
    markedNoLagBytes = at.noLagBytes();
    markedBytes = at.log().bytes();
    leftBytes = share(at.log().liveBytes(), marked.bytes().dirty(), marked);
    youngTimestamp = marked.youngTimestamp();
    partial = marked.partial();
    withoutSweep = swept ? 0 : withoutSweep + 1;
  }

  /** Estimates the stored size of some records of a pass, which may be compressed. */
  static long share(long storedBytes, long recordBytes, Marked marked) {
    return (long) ((double) storedBytes * recordBytes / Math.max(1, marked.bytes().all()));
  }
}
