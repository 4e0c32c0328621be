/**
 * Defines the actor messages that travel between processes, and encodes them. Start with {@code
 * ReplicaMessage} and {@code BrokerMessage}, which wrap the requests of {@code internal.protocol}.
 *
 * <p>Requests to replicas and their responses form the data path. They are frequent and carry
 * records, so most have a hand-written binary format ({@code DataMessageCodec}, {@code WireCodec}
 * and {@code WireFormat}). All others are control messages, which {@code ControlSerializer} encodes
 * as CBOR together with the sender's identity, so that messages from another cluster can be
 * dropped.
 *
 * <p>{@code ClientMessageCodec} encodes messages for the client port. The sockets are in {@code
 * internal.channel}.
 */
package io.tidemark.internal.wire;
