package io.tidemark.internal.format;

import java.util.UUID;

/**
 * A voting member of the controller quorum, identified by its node ID and the ID of its storage
 * directory (KIP-853). A node whose disk was replaced counts as a different voter, because it has
 * lost its votes and its log.
 *
 * @param address {@code host:port} of its actor system
 */
public record Voter(int id, UUID directoryId, String address) {}
