/**
 * The pull-based log replication that partitions and the controller quorum share.
 *
 * <p>A follower fetches from the end of its log, and each fetch tells the leader how much the
 * follower has on disk. From these acknowledgements, the leader advances the high watermark, below
 * which records are committed. Each fetch also names the leader epoch of the follower's last
 * record, which reveals logs that have diverged after a failover. Leaders are elected elsewhere, in
 * {@code controller} and {@code quorum}.
 *
 * <p>Start with {@code leader.LeaderCore} and {@code follower.FollowerCore}. This package itself
 * has what both need: the settings, the {@code LogWriter}, and the {@code ReplicaEffect} values
 * that they return instead of performing I/O.
 */
package io.tidemark.internal.replication;
