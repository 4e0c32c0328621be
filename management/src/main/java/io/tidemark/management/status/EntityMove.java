package io.tidemark.management.status;

/**
 * A fail-over of a node's sharded entities and singletons.
 *
 * @param silent whether its session timed out; otherwise its process ended
 * @param controller the node that decided; −1 when unknown
 * @param downtimeMs from the failure until other nodes could start the entities
 */
public record EntityMove(long timeMs, int node, boolean silent, int controller, long downtimeMs) {
  Event event() {
    return new Event(
        timeMs,
        Severity.WARNING,
        "The entities of node %s failed over to other nodes after %s ms"
            .formatted(node, downtimeMs));
  }
}
