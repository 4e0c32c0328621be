package io.tidemark.internal.partition.compaction;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.CompactedRange.Tombstones;
import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.CompactionHistory.Scan;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.log.compaction.CompactionStepResult.Marked;
import io.tidemark.internal.partition.model.ReplicaInput;

/**
 * Decides when a replica's log is due for compaction, and whether rewriting it is worth the I/O.
 *
 * <p>A compaction pass first scans for dead records, which newer ones have replaced (mark), and may
 * then rewrite the log without them (sweep). This class remembers the last scan, so that a log
 * without dead records is not read again and again. The result of the scan is also persisted as an
 * event in the local journal, so that it survives a restart. The main reasons to rewrite a log are
 * to free space, to fulfil an operator's request, and to remove deleted data from the disk within
 * {@code max.compaction.lag.ms} ({@link ErasureDeadline}).
 *
 * <p>All times are in milliseconds. {@code now} is monotonic, and {@code wallClockMs} is Unix time.
 */
final class CompactionSchedule {
  /** Without a maximum lag, new records are scanned after this time, however few they are. */
  private static final long MAX_SCAN_INTERVAL_MS = DAYS.toMillis(1);

  /**
   * With fewer new bytes than this, a pass starts only after {@link #SMALL_PASS_MS}, because each
   * pass costs several flushes.
   */
  static final long SMALL_PASS_BYTES = 1 << 20;

  private static final long SMALL_PASS_MS = MINUTES.toMillis(5);

  /**
   * After a pass, an internal topic is not compacted for space until it has this many new bytes or
   * {@link #COOLDOWN_MS} has passed. A busy log with a small state would otherwise copy that state
   * several times a second.
   */
  private static final long COOLDOWN_BYTES = 256 << 20;

  private static final long COOLDOWN_MS = SECONDS.toMillis(40);

  /**
   * The spare disk space that is required to postpone a pass. It is well above the default of
   * {@code min-free-space}, so that postponing compaction does not cause writes to be rejected.
   */
  private static final long COOLDOWN_MIN_FREE_BYTES = 1 << 30;

  /**
   * A sweep is forced after this many passes without one, because each pass starts a new file and
   * only a sweep merges the files.
   */
  private static final int MAX_WITHOUT_SWEEP = 100;

  /**
   * The time of a scan that has not happened. It can be subtracted from a real time without an
   * overflow.
   */
  private static final long LONG_AGO = Long.MIN_VALUE / 2;

  /** Why a pass runs, which decides how much it must find to rewrite the log. */
  enum Purpose {
    SPACE,
    DEADLINE,
    REQUEST
  }

  private final CompactionSettings settings;
  private final boolean isInternal;
  private final ErasureDeadline deadline;

  /** When this schedule was created, or the last pass that had to erase began. */
  private long lastErasureMs;

  /**
   * These fields describe the last scan: when it began, the first offset that it could not compact,
   * and how many bytes had been appended by then.
   */
  private long lastScanMs = LONG_AGO;

  private long lastScanWallClockMs = LONG_AGO;
  private long firstDirtyOffset;
  private long bytesAtLastScan;
  private long noLagBytesAtLastScan;

  /**
   * The size of the records that the last scan could not compact yet. The next field has the
   * timestamp of the first record that was too young.
   */
  private long remainingDirtyBytes;

  private long youngTimestamp = Long.MIN_VALUE;
  private boolean lastScanWasPartial;
  private int passesWithoutSweep;

  CompactionSchedule(CompactionSettings settings, boolean isInternal, LogState log, long now) {
    this.isInternal = isInternal;
    this.settings = settings;
    this.deadline = new ErasureDeadline(settings);
    this.lastErasureMs = now;
    resetFrom(log);
  }

  /**
   * Discards the scan result in memory, and continues from the scan that is stored in the log, or
   * from the last sweep if none is stored.
   */
  void resetFrom(LogState log) {
    Scan scan = log.compaction().history().scan();
    if (scan.equals(Scan.NONE)) {
      firstDirtyOffset = log.compaction().range().firstDirtyOffset();
      bytesAtLastScan = log.appendedBytes() - (log.liveBytes() - log.compaction().bytes());
      remainingDirtyBytes =
          firstDirtyOffset < log.compaction().endOffset() ? log.compaction().bytes() : 0;
    } else {
      firstDirtyOffset = scan.firstDirtyOffset();
      bytesAtLastScan = scan.appendedBytes();
      remainingDirtyBytes = scan.dirtyBytes();
      lastScanWallClockMs = scan.startedAtMs();
      passesWithoutSweep = scan.scansSinceSweep();
    }
    youngTimestamp = estimateYoungTimestamp(log.compaction().history());
    lastScanWasPartial = false;
  }

  /**
   * Estimates the timestamp of the first record that the stored scan had to leave. Without it, a
   * restart would scan a log whose new records are all still within the minimum lag. The erasure
   * time stops at that record, but it can stand in for a timestamp only in internal topics, where
   * applications do not choose the timestamps.
   */
  private long estimateYoungTimestamp(CompactionHistory history) {
    return isInternal && settings.hasMaxLag() && history.scan().dirtyBytes() > 0
        ? Math.min(history.erasure().erasedUntilMs(), history.backlog().sinceMs())
        : Long.MIN_VALUE;
  }

  CompactionSettings settings() {
    return settings;
  }

  ErasureDeadline erasureDeadline() {
    return deadline;
  }

  /** Returns whether a pass should start now, to erase deleted data or to free space. */
  boolean isDue(LogObservation observation, ReplicaInput.DiskSpace disk) {
    return deadline.isDue(observation)
        || mustEraseWithoutClock(observation)
        || isDueForSpace(observation, disk);
  }

  /**
   * Returns whether a pass is due regardless of the erasure deadline: the last pass was partial,
   * enough new records have accumulated, or old records and tombstones await their routine scan.
   */
  boolean isDueForSpace(LogObservation observation, ReplicaInput.DiskSpace disk) {
    if (lastScanWasPartial) {
      return true;
    }
    if (!isCoolingDown(observation, disk)
        && (isDirty(observation) || isDirtyWithoutLag(observation))) {
      return true;
    }
    if (settings.hasMaxLag()) {
      // The erasure deadline already brings a pass for old records and expired tombstones.
      return false;
    }
    boolean isScanOverdue =
        hasNewCompactableRecords(observation) && lastScanAgeMs(observation) >= MAX_SCAN_INTERVAL_MS;
    return isScanOverdue || tombstonesAreDue(observation);
  }

  /** Returns the purpose of a pass that starts now without a request. */
  Purpose purpose(LogObservation observation) {
    return deadline.isNear(observation) || mustEraseWithoutClock(observation)
        ? Purpose.DEADLINE
        : Purpose.SPACE;
  }

  /** Returns whether a due pass may wait for replicas that would otherwise have to copy the log. */
  boolean mayWait(LogObservation observation) {
    return deadline.allowsWaiting(observation) && !mustEraseWithoutClock(observation);
  }

  /**
   * Returns whether erasure is due by the monotonic clock, which is the fallback while the nodes
   * disagree about the time.
   */
  private boolean mustEraseWithoutClock(LogObservation observation) {
    return !observation.knowsTime()
        && deadline.hasWork(observation)
        && observation.now() - lastErasureMs >= deadline.periodMs();
  }

  /**
   * Returns the age of the last scan. For a scan from before a restart, this needs the wall clock.
   */
  private long lastScanAgeMs(LogObservation observation) {
    if (lastScanMs != LONG_AGO) {
      return observation.now() - lastScanMs;
    }
    return observation.knowsTime()
        ? Math.abs(observation.wallClockMs() - lastScanWallClockMs)
        : observation.now() - lastErasureMs;
  }

  /**
   * Returns whether records may be compacted now that the last scan did not reach, or had to leave
   * because they were too young.
   */
  private boolean hasNewCompactableRecords(LogObservation observation) {
    return observation.compactableEnd()
            > Math.max(firstDirtyOffset, observation.log().startOffset())
        && youngTimestamp <= maxCompactableTimestamp(observation);
  }

  /** Returns the newest timestamp that {@code min.compaction.lag.ms} allows to be compacted. */
  private long maxCompactableTimestamp(LogObservation observation) {
    return settings.minLagMs() == 0
        ? Long.MAX_VALUE
        : observation.wallClockMs() - settings.minLagMs();
  }

  /**
   * Returns when the pause after an internal topic's last pass ends. Other topics have no such
   * pause, and get a time in the past.
   */
  long cooldownEndMs() {
    return isInternal ? lastScanMs + COOLDOWN_MS : LONG_AGO;
  }

  /**
   * Returns whether compaction for space is postponed, because the last pass was recent, little has
   * been appended since, and the disk has ample room.
   */
  private boolean isCoolingDown(LogObservation observation, ReplicaInput.DiskSpace disk) {
    return observation.now() < cooldownEndMs()
        && observation.log().appendedBytes() - bytesAtLastScan < COOLDOWN_BYTES
        && !disk.nearlyFull()
        && disk.freeBytes() >= 2 * observation.log().liveBytes() + COOLDOWN_MIN_FREE_BYTES;
  }

  /**
   * Returns whether the uncompacted part of the log has reached {@code min.cleanable.dirty.ratio},
   * and is large or old enough to justify a pass.
   */
  private boolean isDirty(LogObservation observation) {
    long scanAgeMs = lastScanAgeMs(observation);
    long dirtyBytes =
        observation.log().appendedBytes()
            - bytesAtLastScan
            + (scanAgeMs >= settings.minLagMs() ? remainingDirtyBytes : 0);
    return hasNewCompactableRecords(observation)
        && dirtyBytes >= settings.minCleanableDirtyRatio() * observation.log().liveBytes()
        && (dirtyBytes >= SMALL_PASS_BYTES || scanAgeMs >= SMALL_PASS_MS);
  }

  /**
   * Returns whether the records that are exempt from {@code min.compaction.lag.ms} have reached the
   * dirty ratio on their own since the last scan.
   */
  private boolean isDirtyWithoutLag(LogObservation observation) {
    // A lower count than at the last scan means that the standby was reloaded and restarted its
    // count.
    long newBytes =
        observation.noLagBytes()
            - (observation.noLagBytes() < noLagBytesAtLastScan ? 0 : noLagBytesAtLastScan);
    return newBytes >= SMALL_PASS_BYTES
        && newBytes >= settings.minCleanableDirtyRatio() * observation.log().liveBytes();
  }

  /**
   * Returns whether expired tombstones justify a pass. In a log that still receives records, they
   * trigger only one scan.
   */
  private boolean tombstonesAreDue(LogObservation observation) {
    return hasExpiredTombstones(observation.log(), observation.wallClockMs())
        && (!hasNewCompactableRecords(observation)
            || !hasExpiredTombstones(observation.log(), lastScanWallClockMs));
  }

  /** Returns whether the log has tombstones whose retention period has ended by the given time. */
  private boolean hasExpiredTombstones(LogState log, long wallClockMs) {
    Tombstones expiring = log.compaction().range().expiringTombstones();
    return !expiring.isEmpty() && wallClockMs - expiring.sinceMs() >= settings.deleteRetentionMs();
  }

  /**
   * Returns which records and tombstones a pass that starts now must keep.
   *
   * @param limit see {@link ReplicaInput.LimitCompaction}
   */
  CompactionPassPlan.Retained retained(LogObservation observation, long limit) {
    return new CompactionPassPlan.Retained(
        limit,
        maxCompactableTimestamp(observation),
        !hasExpiredTombstones(observation.log(), observation.wallClockMs()),
        isInternal);
  }

  /**
   * Returns whether the scan's result justifies rewriting the log. To free space with the default
   * ratio, a third of the bytes must be dead, so a sweep writes at most two bytes for each byte
   * that it frees.
   *
   * @param observation the log and the time when the scan began
   */
  boolean isWorthSweeping(LogObservation observation, Marked marked, Purpose purpose) {
    boolean isRequested = purpose == Purpose.REQUEST;
    CompactionStepResult.Bytes bytes = marked.bytes();
    // Count tombstones as a gain while none are expiring, because only a sweep starts their
    // retention period.
    long gain =
        bytes.dead()
            + (observation.log().compaction().range().expiringTombstones().isEmpty()
                ? bytes.tombstones()
                : 0);
    double minGainRatio =
        isRequested ? 0 : Math.min(0.5, settings.minCleanableDirtyRatio()) * 2 / 3;
    boolean freesEnough = gain > 0 && gain >= minGainRatio * bytes.total();
    boolean erasesOnRequest = isRequested && observation.log().mayHaveRemovedRecordsOnDisk();
    boolean erasesForDeadline =
        purpose == Purpose.DEADLINE && deadline.needsSweep(observation, marked.erasable());
    boolean removesTombstones =
        !settings.hasMaxLag()
            && hasExpiredTombstones(observation.log(), observation.wallClockMs())
            && !hasNewCompactableRecords(observation);
    return freesEnough
        || erasesOnRequest
        || erasesForDeadline
        || removesTombstones
        || marked.isPartial()
        || passesWithoutSweep >= MAX_WITHOUT_SWEEP;
  }

  /**
   * Remembers the result of a completed pass, from which the next pass is scheduled.
   *
   * @param observation the log and the time when the scan began
   * @return the scan result to store in the log
   */
  Scan recordPass(LogObservation observation, Marked marked, Purpose purpose, boolean swept) {
    if (purpose != Purpose.SPACE) {
      lastErasureMs = observation.now();
    }
    lastScanMs = observation.now();
    lastScanWallClockMs = observation.wallClockMs();
    firstDirtyOffset = marked.firstDirtyOffset();
    noLagBytesAtLastScan = observation.noLagBytes();
    bytesAtLastScan = observation.log().appendedBytes();
    remainingDirtyBytes =
        estimateStoredBytes(observation.log().liveBytes(), marked.bytes().dirty(), marked);
    youngTimestamp = marked.firstTimestampWithinMinLag();
    lastScanWasPartial = marked.isPartial();
    passesWithoutSweep = swept ? 0 : passesWithoutSweep + 1;
    return new Scan(
        lastScanWallClockMs,
        firstDirtyOffset,
        bytesAtLastScan,
        remainingDirtyBytes,
        passesWithoutSweep);
  }

  /**
   * Estimates how much disk space a subset of the scanned records takes, assuming that all records
   * are compressed equally well.
   *
   * @param storedBytes the size of the log on disk
   * @param recordBytes the uncompressed size of the subset, such as the obsolete records
   * @param marked the result of the scan, which has the uncompressed size of all records
   */
  static long estimateStoredBytes(long storedBytes, long recordBytes, Marked marked) {
    return (long) ((double) storedBytes * recordBytes / Math.max(1, marked.bytes().total()));
  }
}
