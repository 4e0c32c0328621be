/**
 * Non-blocking sockets that carry length-prefixed frames, with or without TLS. All of Tidemark's
 * own connections are built on them. Start with {@code FramedConnection}; {@code SelectorLoop} is
 * the thread that serves the sockets.
 */
package io.tidemark.internal.channel.socket;
