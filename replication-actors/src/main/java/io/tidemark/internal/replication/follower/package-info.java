/**
 * The follower's side of log replication, for partitions and for the controller quorum. A follower
 * fetches batches from its leader, validates and appends them, and truncates its log where it has
 * diverged from the leader's. Start with {@code FollowerCore}.
 */
package io.tidemark.internal.replication.follower;
