/**
 * The pull-based log replication that partitions and the controller quorum share. This package has
 * what both leaders and followers need: the settings, the effects that they request, and the writer
 * of the log. Leaders are elected elsewhere, in {@code controller} and {@code quorum}. Start with
 * {@code leader.LeaderCore} and {@code follower.FollowerCore}.
 */
package io.tidemark.internal.replication;
