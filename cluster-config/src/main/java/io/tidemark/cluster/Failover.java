package io.tidemark.cluster;

import java.time.Duration;
import java.time.Instant;

/**
 * The controller quorum has fenced a node, and other nodes have taken over its entities.
 *
 * @param at when the node was removed from the Akka cluster
 * @param brokerId the fenced node
 * @param address its {@code host:port}
 * @param silent true if its session timed out or another node could not reach it, false if its
 *     process ended
 * @param controllerId the active controller when this node read the decision; -1 if not known
 * @param downtime from the failure until other nodes may start the entities. Their start is not
 *     included. For a silent node, the failure is its last contact with the quorum
 */
public record Failover(
    Instant at,
    int brokerId,
    String address,
    boolean silent,
    int controllerId,
    Duration downtime) {}
