package io.tidemark.internal.channel.handshake;

import java.net.InetSocketAddress;

/**
 * The destination of an outgoing connection. The handshake checks the kind of port (for example,
 * the one for clients) and the node's identity, because another node may have taken over the socket
 * address.
 *
 * @param node the address of the expected actor system; empty for any
 */
public record ConnectionTarget(PortKind port, InetSocketAddress address, String node) {}
