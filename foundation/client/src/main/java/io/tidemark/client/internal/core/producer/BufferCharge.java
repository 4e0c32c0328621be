package io.tidemark.client.internal.core.producer;

/**
 * Buffer memory that counts against one destination's share until its records have a result.
 *
 * @param account a number from {@link BufferShares#admit}
 */
public record BufferCharge(int account, long bytes) {}
