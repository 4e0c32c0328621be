/**
 * The controller's changes to existing partitions: in-sync replicas, offline replicas,
 * reassignments, and preferred or unclean leader elections. Start with {@code IsrAlteration}, which
 * checks a leader's proposal for new in-sync replicas.
 */
package io.tidemark.internal.controller.partition;
