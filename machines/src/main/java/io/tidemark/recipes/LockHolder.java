package io.tidemark.recipes;

/**
 * The holder of a lock.
 *
 * @param address of the holder's actor system
 * @param token its fencing token
 */
public record LockHolder(String address, long token) {}
