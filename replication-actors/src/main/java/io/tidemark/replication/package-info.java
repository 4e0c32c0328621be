/**
 * The pure rules of replication that partitions and the quorum share: fetch, append, truncate,
 * commit and throttle. Leaders are chosen elsewhere, in {@code controller} and {@code quorum}.
 * Start with {@code LeaderCore} and {@code FollowerCore}.
 */
package io.tidemark.replication;
