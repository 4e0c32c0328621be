package io.tidemark.client.internal.core.producer;

/**
 * Buffer memory that counts against one destination's share until its records have a result.
 *
 * @param account identifies the destination within its topic. The core only hands it back
 */
public record BufferCharge(int account, long bytes) {}
