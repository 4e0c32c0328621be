package io.tidemark.management.internal.status;

/**
 * A fail-over of a node's sharded entities and singletons.
 *
 * @param silent whether its session timed out; otherwise its process ended
 * @param controller the node that decided; −1 when unknown
 * @param downtimeMs from the failure until other nodes could start the entities
 */
public record EntityFailoverEvent(
    long timeMs, int node, boolean silent, int controller, long downtimeMs) {
  ClusterHistoryEvent event() {
    return new ClusterHistoryEvent(
        timeMs,
        Severity.WARNING,
        "The entities of node %s failed over to other nodes after %s ms"
            .formatted(node, downtimeMs));
  }
}
