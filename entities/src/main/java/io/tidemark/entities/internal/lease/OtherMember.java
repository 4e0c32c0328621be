package io.tidemark.entities.internal.lease;

/**
 * Describes a member of the Akka cluster other than this node, with the facts that failover
 * decisions need.
 *
 * @param address the member's {@code host:port}
 * @param uid the UID of its actor system, which is also the lower half of the UUID with which its
 *     process registers at the controller
 * @param reachable whether it is not down, and no member reports it as unreachable
 * @param up whether it has finished joining
 * @param older whether it joined before this node
 */
public record OtherMember(String address, long uid, boolean reachable, boolean up, boolean older) {}
