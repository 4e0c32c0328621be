package io.tidemark.common;

/**
 * How far a backup, a check or a restore has come.
 *
 * @param step what it does or waits for, for people to read
 * @param done from 0 to {@code total}
 * @param total in partitions for a backup, in objects for a check, and in offsets for a restore; 0
 *     while unknown
 */
public record BackupProgress(String step, long done, long total) {}
