/**
 * Opens Tidemark's own TCP connections and routes requests over them, so that record batches do not
 * compete with other messages in Akka's remoting (Artery).
 *
 * <p>Between nodes, start with {@code DataChannels}. It keeps a {@code NodeRoute} for each peer,
 * which uses a {@code NodeConnection} or falls back to Artery.
 *
 * <p>Clients outside of the Akka cluster connect to a broker's client port. {@code
 * BrokerConnection} is the client's end of such a connection, and {@code ClientConnection} is the
 * broker's end.
 *
 * <p>{@code ConnectionsExtension} owns the ports and threads. The subpackage {@code socket} does
 * the I/O, {@code handshake} authenticates peers, and {@code internal.wire} encodes the messages.
 */
package io.tidemark.internal.channel;
