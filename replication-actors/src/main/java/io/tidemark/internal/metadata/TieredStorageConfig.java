package io.tidemark.internal.metadata;

/**
 * How much data a topic with tiered storage keeps on the brokers' disks after uploading it to the
 * object store (KIP-405). Uploaded records are deleted from the disks when they exceed either
 * limit.
 *
 * @param localBytes the size to which each partition's local log is reduced; −1 for no limit
 * @param localMs the age at which records are deleted locally; −1 for no limit
 */
public record TieredStorageConfig(long localBytes, long localMs) {}
