/**
 * The handshake that begins each connection. The two sides agree on a protocol version and, if
 * security is configured, authenticate each other with TLS certificates or a shared secret. Start
 * with {@code ClientHandshake} and {@code ServerHandshake}.
 */
package io.tidemark.internal.channel.handshake;
