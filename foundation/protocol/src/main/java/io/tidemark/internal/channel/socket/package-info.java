/**
 * Provides non-blocking sockets that carry length-prefixed frames, with or without TLS. All of
 * Tidemark's own connections are built on them.
 *
 * <p>Start with {@code FramedConnection}, which reads through a {@code FrameReader} and writes
 * through a {@code SocketWriteQueue}. {@code PortListener} accepts connections, {@code
 * SelectorLoop} is the thread that serves them, and {@code FrameFormat} defines the bytes. Buffers
 * and handshake times are limited, because a peer may be hostile.
 */
package io.tidemark.internal.channel.socket;
