/**
 * Runs a node's partition replicas as entities of Akka Cluster Sharding, always on the node that
 * has their files. It also connects the replicas to the storage directory, the object store and the
 * other nodes. Start at {@code NodeReplicas}.
 */
package io.tidemark.cluster.internal.replica;
