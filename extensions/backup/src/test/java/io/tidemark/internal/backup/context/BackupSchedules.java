package io.tidemark.internal.backup.context;

/** Backup settings that several tests share. */
public final class BackupSchedules {
  public static final BackupSettings EVERY_SECOND =
      new BackupSettings(
          /* enabled= */ true,
          /* intervalMs= */ 1_000,
          /* retentionMs= */ 1_000,
          /* overdueMs= */ 1_000,
          /* commitPauseMs= */ 200,
          /* uploadIntervalMs= */ 1_000,
          /* newClusterAddress= */ "");

  public static final BackupSettings HOURLY =
      new BackupSettings(
          /* enabled= */ true,
          /* intervalMs= */ 3_600_000,
          /* retentionMs= */ 7_200_000,
          /* overdueMs= */ 7_200_000,
          /* commitPauseMs= */ 200,
          /* uploadIntervalMs= */ 1_000,
          /* newClusterAddress= */ "");

  private BackupSchedules() {}
}
