/**
 * The requests that are addressed to one replica of a partition, and their responses. They include
 * the requests that a replica forwards to the transaction coordinator or to state machines. Start
 * with {@code ReplicaRequest}, {@code ProduceRequest} and {@code FetchRequest}.
 */
package io.tidemark.internal.protocol.replica;
