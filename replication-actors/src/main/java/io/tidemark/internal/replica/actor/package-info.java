/**
 * The actor that runs one replica of a partition, with its timers, its peers and its access to the
 * log. The decisions are in {@code replica} and {@code replication}. Start with {@code
 * PartitionReplica}.
 */
package io.tidemark.internal.replica.actor;
