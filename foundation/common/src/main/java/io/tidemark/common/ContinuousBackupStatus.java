package io.tidemark.common;

/** An immutable snapshot of the state of a cluster's continuous backup, for monitoring. */
public interface ContinuousBackupStatus {
  /** Returns whether continuous backup is enabled. */
  boolean enabled();

  /**
   * Returns when backups were enabled, in milliseconds since the epoch, or 0 while they are
   * disabled.
   */
  long sinceMs();

  /**
   * Returns the time of the last complete backup, in milliseconds since the epoch, or 0 if there is
   * none.
   */
  long lastCompleteMs();

  /** Returns the age in milliseconds above which the last backup counts as overdue. */
  long overdueMs();

  /** Returns for how many milliseconds the last complete backup paused commits. */
  long holdMs();

  /**
   * Explains why backups are failing or what the last backup lacks. The text is empty if there is
   * no problem.
   */
  String problem();

  /**
   * Returns the age of the last complete backup in milliseconds, or -1 while backups are disabled.
   * Before the first backup, this is the time since backups were enabled.
   *
   * @param nowMs the current time in milliseconds since the epoch
   */
  long ageMs(long nowMs);

  /**
   * Returns whether backups are enabled and {@link #ageMs} exceeds {@link #overdueMs}.
   *
   * @param nowMs the current time in milliseconds since the epoch
   */
  boolean overdue(long nowMs);
}
