package io.tidemark.internal.log;

import java.util.UUID;

/**
 * A voter of a quorum. The same ID with another directory is a different voter (KIP-853).
 *
 * @param address {@code host:port} of its actor system
 */
public record Voter(int id, UUID directoryId, String address) {}
