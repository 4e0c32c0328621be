/**
 * Tidemark's own TCP connections between nodes and from clients: ports, handshakes, TLS and frames.
 * The messages in the frames are encoded in {@code wire}. Start with {@code DataChannels} and
 * {@code Connection}.
 */
package io.tidemark.channel;
