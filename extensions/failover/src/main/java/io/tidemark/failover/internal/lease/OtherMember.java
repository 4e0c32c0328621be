package io.tidemark.failover.internal.lease;

/**
 * Describes a member of the Akka cluster other than this node, with the facts that failover
 * decisions need.
 *
 * @param address the member's {@code host:port}
 * @param uid the UID of the member's actor system. It is also the lower 64 bits of the UUID under
 *     which that process registers with the controller, which links the Akka member to its broker
 * @param reachable whether it is not down, and no member reports it as unreachable
 * @param up whether its member status is {@code Up}
 * @param older whether it joined before this node
 */
public record OtherMember(String address, long uid, boolean reachable, boolean up, boolean older) {}
