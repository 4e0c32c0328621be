package io.tidemark.internal.metadata;

/**
 * How much data a topic with tiered storage keeps on the brokers' disks after uploading it to the
 * object store (KIP-405).
 *
 * @param localBytes the minimum size that each partition keeps locally; −1 keeps everything
 * @param localMs the minimum time for which records stay local; −1 keeps them forever
 */
public record TieredStorageConfig(long localBytes, long localMs) {}
