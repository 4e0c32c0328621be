/**
 * The limits that all replicas of a node share. They keep background work, such as catching up and
 * compaction, from taking the disk and the network away from clients and in-sync replicas. Start
 * with {@code ReplicationThrottle}.
 */
package io.tidemark.internal.replication.throttle;
