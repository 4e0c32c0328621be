package io.tidemark.internal.metadata;

/**
 * How much of a tiered topic stays on the disks after its upload (KIP-405).
 *
 * @param localBytes of each partition, at least; −1 for all
 * @param localMs for this long, at least; −1 for ever
 */
public record TieredStorageConfig(long localBytes, long localMs) {}
