package io.tidemark.internal.archive;

/**
 * Where and when leaders upload their records.
 *
 * @param url see {@code ObjectStores.open}
 * @param uploadIntervalMs a record waits at most this long before its upload begins
 * @param baseIntervalMs a cleaned log gets a new base when its last one has this age
 * @param objectBytes an upload also begins when this many bytes wait
 */
public record ArchiveSettings(
    String url, long uploadIntervalMs, long baseIntervalMs, int objectBytes) {}
