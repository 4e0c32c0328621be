/**
 * Tidemark's own TCP connections between nodes and from clients, which keep records off Akka's
 * transport. This package opens the ports and routes requests; {@code internal.wire} encodes the
 * messages. Start with {@code DataChannels} for connections between nodes, and with {@code
 * BrokerConnection} for clients.
 */
package io.tidemark.internal.channel;
