/**
 * Decides which nodes may run sharded entities and singletons, and when a failed node's entities
 * may start elsewhere.
 *
 * <p>A node runs entities only while it holds a time-limited lease from the controller quorum
 * ({@code SessionLease}). Other nodes take over once that lease has been revoked and has expired
 * ({@code EndedSessions}). {@code KeepMajorityFallback} covers the loss of the quorum, {@code
 * PartialPartitionResolver} a broken link between two healthy nodes, and {@code
 * DowningRuleSelector} a cluster in which some members lack fast failover.
 *
 * <p>These classes use neither Akka nor a clock, so they can be tested deterministically. The
 * package {@code failover} carries out their decisions. Start with {@code FailoverCore}.
 */
package io.tidemark.failover.internal.lease;
