/**
 * The duties of a partition's leader, which {@code PartitionLeaderCore} combines. They include
 * handling produce requests, maintaining the in-sync replicas, applying retention, and uploading
 * records to the object store. Start with {@code PendingProduces} and {@code InSyncReplicas}.
 */
package io.tidemark.internal.replica.leader;
