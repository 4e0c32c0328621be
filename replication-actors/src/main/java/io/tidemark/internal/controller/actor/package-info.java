/**
 * The actor that replicates the metadata log on each node, and that acts as the active controller
 * while the node leads the controller quorum. It provides the disk, network and timers for the
 * packages {@code quorum} and {@code controller}, which make the decisions but perform no I/O.
 * Start with {@code ControllerReplica}.
 */
package io.tidemark.internal.controller.actor;
