package io.tidemark.management.internal.status;

/**
 * Records, for the dashboard and {@code tidemark status}, that a node has failed and its sharded
 * entities and singletons were moved to other nodes.
 *
 * @param silent true if the node stopped responding, and false if its process is known to have
 *     exited
 * @param controller the ID of the active controller at that time, or -1 if unknown
 * @param downtimeMs the time from the failure until other nodes could start the entities
 */
public record EntityFailoverEvent(
    long timeMs, int node, boolean silent, int controller, long downtimeMs) {
  ClusterHistoryEvent toHistoryEvent() {
    return new ClusterHistoryEvent(
        timeMs,
        Severity.WARNING,
        "The entities of node %s failed over to other nodes after %s ms"
            .formatted(node, downtimeMs));
  }
}
