/**
 * Defines the types that all parts of Tidemark's own protocol share, such as {@code PartitionId}
 * and {@code NodeIdentity}. Start with {@code Request}.
 *
 * <p>The subpackages {@code replica}, {@code controller} and {@code group} define the requests to
 * each kind of receiver, and {@code metadata} defines the records of the controller's log. These
 * are plain values without actor refs, so the same types serve real nodes and the simulator. {@code
 * internal.wire} wraps them in actor messages and encodes them. Kafka's wire protocol is in the
 * module {@code kafka-protocol}.
 */
package io.tidemark.internal.protocol;
