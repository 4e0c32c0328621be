/**
 * Integrates fast failover with Akka, so that the sharded entities and singletons of a failed node
 * restart elsewhere quickly, but never run on two nodes.
 *
 * <p>A node may run entities only while it holds a time-limited lease from the controller quorum.
 * The package {@code lease} makes the decisions, and {@code FailoverActor} carries them out: it
 * renews this node's lease, and downs the members whose lease has ended.
 *
 * <p>{@code EntityMailbox} enforces the lease by asking {@code EntityLeaseGate} before each
 * message. {@code InheritedMailbox} and {@code InheritedDispatcher} replace Akka's defaults, so
 * that this needs no change to the application's code, and {@code CustomMailboxGuard} covers
 * entities with their own mailbox. The remaining mailboxes adjust how long Cluster Sharding waits
 * during a failover.
 *
 * <p>Start with {@code FastFailover}, and with {@code tidemark-failover.conf}, which installs these
 * classes.
 */
package io.tidemark.failover.internal;
