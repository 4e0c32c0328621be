/**
 * Decides on which nodes the shards of an application's actors run, when these shards are a topic's
 * partitions. Start at {@code ShardPlacement}. The subpackage {@code actor} connects the decisions
 * to Akka Cluster Sharding.
 */
package io.tidemark.cluster.internal.sharding;
