package io.tidemark.internal.backup.archive;

/**
 * Configures where and how often partition leaders upload their records for backups.
 *
 * @param url the location of the object store, such as a shared directory or an {@code s3://} URL
 * @param uploadIntervalMs how long a leader collects committed records before it uploads them. An
 *     open transaction or a slow store can delay the upload further
 * @param baseIntervalMs the age at which the uploaded full copy of a compacted log (its base) is
 *     replaced, provided that compaction has rewritten the log since
 * @param objectBytes an upload also begins as soon as this many bytes of records are waiting
 */
public record ArchiveSettings(
    String url, long uploadIntervalMs, long baseIntervalMs, int objectBytes) {}
