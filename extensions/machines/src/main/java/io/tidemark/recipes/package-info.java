/**
 * Ready-made coordination tools that are built on replicated state machines.
 *
 * <p>{@link ReplicatedMap} is a linearizable key-value store, and {@link Locks} provides
 * cluster-wide locks with fencing tokens. On top of the locks, {@link LeaderElection} runs an actor
 * on one node, and {@link ScheduledJob} runs periodic work on one node at a time. Start each tool
 * on every node, because the nodes host its state machines.
 *
 * <p>The locks can also serve as the lease of a cluster singleton or of Cluster Sharding. Set
 * {@code use-lease = "tidemark.lease"} in their settings, and call {@link Locks#get} on every node.
 */
@NullMarked
package io.tidemark.recipes;

import org.jspecify.annotations.NullMarked;
