/**
 * The actor that runs one replica of a partition, and the I/O that it performs. The decisions are
 * made in {@code partition} and {@code replication}.
 *
 * <p>Start with {@code PartitionReplica}. It reaches its log through {@code LogAccess}, responds to
 * fetches through {@code FetchResponder}, and uses the object store through {@code ReplicaBackups}.
 * It leaves retention, compaction and backups to {@code LogMaintenance}. Blocking operations run on
 * other threads and report back with messages. {@code LocalReplicas} lets the rest of the process
 * find the running replicas.
 */
package io.tidemark.internal.partition.actor;
