/**
 * Small values that appear both in a log and in the messages between nodes, and the helpers that
 * encode their fields. They are here so that the protocol and the client can use them without
 * depending on the storage engine.
 *
 * <p>{@code KeepFromHeader} and {@code StreamLinkHeader} are record headers with which a key keeps
 * a history in a compacted topic, and {@code StreamWalk} reads such a history backwards, one {@code
 * StreamPage} at a time. {@code FieldWriter} and {@code FieldReader} encode the fields of records
 * and checkpoints.
 */
package io.tidemark.internal.format;
