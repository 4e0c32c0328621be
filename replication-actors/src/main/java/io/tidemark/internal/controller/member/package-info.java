/**
 * Connects a node's Raft logic (the package {@code quorum}) with its controller logic. It activates
 * the controller while the node leads the quorum, applies committed metadata, and keeps out
 * messages from other clusters and from outdated data directories. All I/O goes through {@code
 * ControllerPort}, so the same code runs in the actor and in the simulator. Start with {@code
 * ControllerReplicaCore}.
 */
package io.tidemark.internal.controller.member;
