/**
 * The leader's side of log replication, for partitions and for the controller quorum.
 *
 * <p>Start with {@code LeaderCore}. It responds to fetches, records each as an acknowledgement in a
 * {@code FollowerProgress}, and advances the high watermark. Fetches that find no records wait in
 * {@code DelayedFetches}. The differences between partitions and the quorum are behind {@code
 * CommitRule} and {@code FetchPolicy}.
 */
package io.tidemark.internal.replication.leader;
