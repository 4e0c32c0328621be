package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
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
  private static final long MIN_WAIT_NANOS = MILLISECONDS.toNanos(1);
  private static final long MAX_WAIT_NANOS = MILLISECONDS.toNanos(50);
  private static final long MAX_BLOCKED_NANOS = SECONDS.toNanos(20);

  /**
   * The local server behind the proxy.
   *
   * @param tls supplies the TLS session for a connection to the server, or null for plain TCP
   */
  record Server(InetSocketAddress address, Supplier<@Nullable TlsSession> tls, SelectorLoop loop) {}

  private final FramedConnection caller;
  private final Server server;
  private final Predicate<ByteBuffer> greeting;
  private final Backoff toServer = new Backoff();
  private final Backoff toCaller = new Backoff();
  /** The bytes that the peer has sent before the connection to the server was established. */
  private ByteBuffer held = FrameFormat.NOTHING;
  private boolean admitted;
  /** The connection to the server, or null until it is established. */
  private volatile @Nullable FramedConnection open;

  /**
   * Creates the handler for a connection that the proxy has just accepted.
   *
   * @param greeting receives all bytes so far, and returns whether the peer may now reach the server. It throws to reject the peer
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
      if (open == null) { throw new IllegalStateException("reading must pause until the server is connected"); }
pass(bytes, open);
      return;
    }
    held = ByteBuffer.allocate(held.remaining() + bytes.remaining()).put(held).put(bytes).flip();
    admitted = greeting.test(held.duplicate());
    if (admitted) {
      caller.open(server.loop(), this, /* maxFrameBytes= */ 0);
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

  /** Pauses reading, for increasing times, while the other side still has unsent bytes. */
  private static final class Backoff {
    private long blockedNanos;

    /**
     * Returns how long to pause reading, or 0 if the receiving side is not blocked.
     *
     * @throws IllegalArgumentException if it has been blocked for too long, which closes the connection
     */
    long waitNanos(boolean isBlocked) {
      if (!isBlocked) { blockedNanos = 0; return 0; }
long nanos = Math.min(MIN_WAIT_NANOS + blockedNanos, MAX_WAIT_NANOS);
blockedNanos += nanos;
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
        called.open(server.loop(), this, /* maxFrameBytes= */ 0);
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
