package io.tidemark.internal.channel.handshake;

import java.net.InetSocketAddress;

/**
 * The destination of an outgoing connection. The handshake checks the kind of connection (for
 * example, the one for clients) and the node's identity, because another node may have taken over
 * the socket address.
 *
 * @param node the address of the expected actor system; empty for any
 * @param portToken the token that the node has handed out with its port, or an empty string if none
 *     is known. Only a node without TLS or a shared secret asks for it
 */
public record ConnectionTarget(
    ConnectionKind kind, InetSocketAddress address, String node, String portToken) {}
