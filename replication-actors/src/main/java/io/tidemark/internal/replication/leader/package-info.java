/**
 * The leader's side of log replication, for partitions and for the controller quorum. The leader
 * responds to fetches, treats each fetch as the follower's acknowledgement, and advances the high
 * watermark. Start with {@code LeaderCore}.
 */
package io.tidemark.internal.replication.leader;
