/**
 * A node's member of the controller quorum, as a pure core. It connects the Raft quorum with the
 * controller, applies committed metadata, and keeps out messages from other clusters and from
 * outdated storage directories. Start with {@code ControllerReplicaCore}.
 */
package io.tidemark.internal.controller.member;
