/**
 * The controller quorum, which replicates the metadata log and elects the active controller. It
 * implements pull-based Raft (KIP-595, KIP-853, KIP-996) with the same leader and follower classes
 * as partitions, and has no clock or I/O of its own. Start with {@code QuorumCore}, which converts
 * inputs to effects; {@code QuorumState} lists the legal transitions.
 */
package io.tidemark.internal.quorum;
