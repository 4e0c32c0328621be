/**
 * The actor that runs a node's member of the quorum, and the controller on top of it. The decisions
 * are in {@code quorum} and {@code controller}. Start with {@code ControllerReplica}.
 */
package io.tidemark.internal.controller.actor;
