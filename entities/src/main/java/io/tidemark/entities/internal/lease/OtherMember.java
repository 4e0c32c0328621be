package io.tidemark.entities.internal.lease;

/**
 * Another member of the Akka cluster.
 *
 * @param address {@code host:port}
 * @param uid of its actor system, the lower half of its broker's incarnation
 * @param reachable whether it is not down, and no member reports it as unreachable
 * @param up whether it has finished joining
 * @param older whether it joined before this node
 */
public record OtherMember(String address, long uid, boolean reachable, boolean up, boolean older) {}
