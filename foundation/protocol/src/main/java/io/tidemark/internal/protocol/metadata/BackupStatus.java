package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.ContinuousBackupStatus;

/**
 * The state of a cluster's continuous backup. Times are in ms since the epoch.
 *
 * @param sinceMs when backups were enabled, or 0 while they are disabled
 * @param lastCompleteMs the instant of the last complete backup; 0 for none
 * @param overdueMs the age of the last complete backup, in ms, above which backups are reported as
 *     overdue
 * @param holdMs for how many ms the last complete backup paused commits in order to get consistent
 *     offsets across all partitions
 * @param problem why backups fail, or what the last one lacks; empty when all is well
 */
public record BackupStatus(
    long sinceMs, long lastCompleteMs, long overdueMs, long holdMs, String problem)
    implements ContinuousBackupStatus {

  public static final BackupStatus OFF =
      new BackupStatus(
          /* sinceMs= */ 0,
          /* lastCompleteMs= */ 0,
          /* overdueMs= */ 0,
          /* holdMs= */ 0,
          /* problem= */ "");

  @Override
  public boolean enabled() {
    return sinceMs > 0;
  }

  @Override
  public long ageMs(long nowMs) {
    if (!enabled()) {
      return -1;
    }
    // Until the first backup is complete, the age counts from when backups were enabled.
    long startMs = lastCompleteMs > 0 ? lastCompleteMs : sinceMs;
    return Math.max(0, nowMs - startMs);
  }

  @Override
  public boolean overdue(long nowMs) {
    return ageMs(nowMs) > overdueMs;
  }
}
