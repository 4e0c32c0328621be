/**
 * Supplies Akka Cluster Sharding with the settings, the message extractor and the allocation
 * strategy of a shard type whose shards are a topic's partitions. Start at {@code
 * PartitionShardType}.
 */
package io.tidemark.cluster.internal.sharding.actor;
