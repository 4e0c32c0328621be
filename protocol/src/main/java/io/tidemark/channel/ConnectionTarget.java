package io.tidemark.channel;

import java.net.InetSocketAddress;

/**
 * Whom to call.
 *
 * @param node the address of the expected actor system; empty for any
 */
public record ConnectionTarget(Port port, InetSocketAddress address, String node) {}
