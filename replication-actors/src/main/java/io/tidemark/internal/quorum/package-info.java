/**
 * The controller quorum, which replicates the cluster's metadata log and elects the active
 * controller. It implements Kafka's pull-based variant of Raft (KIP-595, KIP-853, KIP-996) with the
 * same leader and follower classes as partitions, and has no clock or I/O of its own.
 *
 * <p>Every node is a member of the quorum. A few members are voters, which elect the leader and
 * count towards commits. The others are observers, which only copy the log. Members discover the
 * voters and the leader by sending each other Hello requests.
 *
 * <p>Raft is only safe if no voter forgets what it has written. {@code QuorumBootstrap}, {@code
 * StaleDirectoryCheck} and {@code ClusterIdentityCheck} therefore guard against data directories
 * that were wiped, rolled back or cloned.
 *
 * <p>Start with {@code QuorumCore}, which converts inputs to effects, and {@code QuorumState},
 * which lists the roles. Elections are in {@code ElectionMessageHandler} and {@code
 * RoleTransitions}. The subpackage {@code leader} has the leader's role, and {@code model} has the
 * shared types.
 */
package io.tidemark.internal.quorum;
