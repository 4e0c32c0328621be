package io.tidemark.internal.channel;

import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.channel.socket.TlsSession;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Forwards the bytes of one connection between a remote peer and this node's Akka remoting or HTTP
 * server. It is part of the proxies that protect those servers from floods of connections ({@link
 * LimitingProxies}). The server is contacted only after the peer has completed its TLS handshake or
 * sent its HTTP headers.
 *
 * <p>Invariant: one side is read only when the other side has accepted all earlier bytes. This
 * bounds the memory, and leaves nothing unsent when a side closes.
 */
final class ProxyConnection implements FramedConnection.Unframed {
  private static final long MIN_WAIT_NANOS = 1_000_000;
  private static final long MAX_WAIT_NANOS = 50_000_000;
  private static final long MAX_BLOCKED_NANOS = 20_000_000_000L;

  /**
   * The local server behind the proxy.
   *
   * @param tls supplies the TLS session for a connection to the server, or null for plain TCP
   */
  record Server(InetSocketAddress address, Supplier<TlsSession> tls, SelectorLoop loop) {}

  private final FramedConnection caller;
  private final Server server;
  private final Predicate<ByteBuffer> greeting;
  private final Backoff toServer = new Backoff();
  private final Backoff toCaller = new Backoff();
  private ByteBuffer held = FrameFormat.NOTHING;
  private boolean admitted;
  private volatile FramedConnection open;

  /**
   * @param greeting gets all bytes so far, and says whether the handshake is complete. It throws to
   *     refuse the caller
   */
  ProxyConnection(FramedConnection caller, Server server, Predicate<ByteBuffer> greeting) {
    this.caller = caller;
    this.server = server;
    this.greeting = greeting;
  }

  @Override
  public long waitNanos(long now) {
    return toServer.waitNanos(admitted && (open == null || open.bufferedBytes() > 0));
  }

  @Override
  public void received(ByteBuffer bytes) {
    if (admitted) {
      pass(bytes, open);
      return;
    }
    held = ByteBuffer.allocate(held.remaining() + bytes.remaining()).put(held).put(bytes).flip();
    admitted = greeting.test(held.duplicate());
    if (admitted) {
      caller.open(server.loop(), this, 0);
      server.loop().schedule(0, this::connect);
    }
  }

  private void connect() {
    try {
      FramedConnection called =
          new FramedConnection(SocketChannel.open(), server.tls().get(), caller::fail);
      called.join(server.loop());
      called.greet(new ResponseHandler(called), server.address());
      called.closed().thenAccept(caller::close);
      caller.closed().thenAccept(called::close);
    } catch (IOException e) {
      caller.fail(e.toString());
    }
  }

  private static void pass(ByteBuffer bytes, FramedConnection to) {
    if (bytes.hasRemaining()) {
      to.send(new FrameFormat.Frame(FrameFormat.copy(bytes), FrameFormat.NOTHING));
    }
  }

  private static final class Backoff {
    private long blockedNanos;

    long waitNanos(boolean isBlocked) {
      long nanos = isBlocked ? Math.min(MIN_WAIT_NANOS + blockedNanos, MAX_WAIT_NANOS) : 0;
      blockedNanos = isBlocked ? blockedNanos + nanos : 0;
      if (blockedNanos > MAX_BLOCKED_NANOS) {
        throw new IllegalArgumentException("one side does not read its data");
      }
      return nanos;
    }
  }

  private final class ResponseHandler implements FramedConnection.Unframed {
    private final FramedConnection called;

    ResponseHandler(FramedConnection called) {
      this.called = called;
    }

    @Override
    public void progressed() {
      if (open == null && (called.tls() == null || called.tls().isEstablished())) {
        called.open(server.loop(), this, 0);
        pass(held, called);
        held = FrameFormat.NOTHING;
        open = called;
      }
    }

    @Override
    public long waitNanos(long now) {
      return toCaller.waitNanos(caller.bufferedBytes() > 0);
    }

    @Override
    public void received(ByteBuffer bytes) {
      pass(bytes, caller);
    }
  }
}
