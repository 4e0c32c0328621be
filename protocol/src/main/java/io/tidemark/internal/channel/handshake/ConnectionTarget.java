package io.tidemark.internal.channel.handshake;

import java.net.InetSocketAddress;

/**
 * Whom to call.
 *
 * @param node the address of the expected actor system; empty for any
 */
public record ConnectionTarget(PortKind port, InetSocketAddress address, String node) {}
