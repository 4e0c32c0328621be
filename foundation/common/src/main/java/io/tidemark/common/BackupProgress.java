package io.tidemark.common;

/**
 * A progress report from a running backup, verification or restore.
 *
 * @param step a human-readable description of what the operation is doing or waiting for
 * @param done the amount of finished work, from 0 to {@code total}
 * @param total the amount of all work, or 0 while it is unknown. The unit is partitions for a
 *     backup, objects for a verification, and offsets for a restore
 */
public record BackupProgress(String step, long done, long total) {}
