package io.tidemark.internal.channel;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.channel.socket.FrameBufferPool;
import io.tidemark.internal.channel.socket.SelectorLoop;
import org.jspecify.annotations.Nullable;

/**
 * What the connections to all peers share.
 *
 * @param controlLoop the thread that reads control connections. It runs no actors, so that nothing
 *     delays a heartbeat
 * @param blackholes the links that a test has blocked, or null outside Artery's test mode
 */
record PeerResources(
    ActorSystem<?> system,
    ConnectionsExtension connections,
    SelectorLoop controlLoop,
    FrameBufferPool framePool,
    PeerMessageCodec codec,
    PeerInbox inbox,
    @Nullable ArteryBlackholes blackholes) {}
