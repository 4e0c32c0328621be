package io.tidemark.internal.archive;

/**
 * Configures where and how often partition leaders upload their records for backups and tiered
 * storage.
 *
 * @param url the location of the object store, such as a shared directory or an {@code s3://} URL
 * @param uploadIntervalMs a record waits at most this long before its upload begins
 * @param baseIntervalMs the age at which the uploaded full copy of a compacted log (its base) is
 *     replaced by a new one
 * @param objectBytes an upload also begins as soon as this many bytes of records are waiting
 */
public record ArchiveSettings(
    String url, long uploadIntervalMs, long baseIntervalMs, int objectBytes) {}
