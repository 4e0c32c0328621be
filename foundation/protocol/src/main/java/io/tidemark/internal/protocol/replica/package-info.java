/**
 * Defines the requests that are addressed to one replica of a partition, and their responses. Start
 * with {@code ReplicaRequest}, {@code ProduceRequest} and {@code FetchRequest}.
 *
 * <p>Most correspond to Kafka's requests of the same name, but each concerns a single partition,
 * because each replica is an actor. {@code BackupRequest}, {@code CompactRequest} and {@code
 * ReadStreamRequest} are Tidemark's own. A {@code ForwardedRequest} passes through the replica to
 * the transaction coordinator, to state machines or to the replicated journal.
 */
package io.tidemark.internal.protocol.replica;
