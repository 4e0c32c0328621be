/**
 * The messages between the actors of different processes, and their encoding as bytes. The requests
 * in them are in {@code protocol}, and the sockets in {@code channel}. Start with {@code
 * ReplicaMessage} and {@code WireFormat}.
 */
package io.tidemark.internal.wire;
