/**
 * Opens Tidemark's own TCP connections and carries its messages over them, so that replication
 * neither competes with the application's messages nor depends on Akka's remoting (Artery).
 *
 * <p>Between nodes, start with {@code PeerConnections}. For each peer, a {@code PeerOutbox} bounds
 * what is being sent, and a {@code NodeRoute} decides when its {@code PeerDialer} connects. {@code
 * PeerInbox} delivers what arrives.
 *
 * <p>Clients outside of the Akka cluster connect to a broker's client port. {@code
 * BrokerConnection} is the client's end of such a connection, and {@code ClientConnection} is the
 * broker's end.
 *
 * <p>{@code ConnectionsExtension} owns the ports and threads. The subpackage {@code socket} does
 * the I/O, {@code handshake} authenticates peers, and {@code internal.wire} encodes the messages.
 */
package io.tidemark.internal.channel;
