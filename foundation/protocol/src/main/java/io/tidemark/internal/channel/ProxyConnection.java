package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
import org.jspecify.annotations.Nullable;

/**
 * Forwards the bytes of one connection between a remote peer and this node's Akka remoting or HTTP
 * server. It is part of the proxies that protect those servers from floods of connections ({@link
 * LimitingProxies}). The server is contacted only after the peer has completed its TLS handshake or
 * sent its HTTP headers.
 *
 * <p>Invariant: one side is read only when the other side has accepted all earlier bytes. This
 * bounds the memory, and leaves nothing unsent when a side closes.
 */
final class ProxyConnection implements FramedConnection.UnframedHandler {
  private static final long MIN_WAIT_NANOS = MILLISECONDS.toNanos(1);
  private static final long MAX_WAIT_NANOS = MILLISECONDS.toNanos(50);
  private static final long MAX_BLOCKED_NANOS = SECONDS.toNanos(20);

  /**
   * The local server behind the proxy.
   *
   * @param tls supplies the TLS session for a connection to the server, or null for plain TCP
   */
  record Server(InetSocketAddress address, Supplier<@Nullable TlsSession> tls, SelectorLoop loop) {}

  private final FramedConnection inbound;
  private final Server server;
  private final Predicate<ByteBuffer> admissionCheck;
  private final ReadBackoff requestBackoff = new ReadBackoff();
  private final ReadBackoff responseBackoff = new ReadBackoff();

  /** The bytes that the peer has sent before the connection to the server was established. */
  private ByteBuffer initialBytes = FrameFormat.EMPTY_BUFFER;

  private boolean admitted;

  /** The connection to the server, or null until it is established. */
  private volatile @Nullable FramedConnection serverConnection;

  /**
   * Creates the handler for a connection that the proxy has just accepted.
   *
   * @param admissionCheck receives all bytes so far, and returns whether the peer may now reach the
   *     server. It throws to reject the peer
   */
  ProxyConnection(FramedConnection inbound, Server server, Predicate<ByteBuffer> admissionCheck) {
    this.inbound = inbound;
    this.server = server;
    this.admissionCheck = admissionCheck;
  }

  @Override
  public long readDelayNanos(long now) {
    return requestBackoff.nextDelayNanos(
        admitted && (serverConnection == null || serverConnection.bufferedBytes() > 0));
  }

  @Override
  public void handleBytes(ByteBuffer bytes) {
    if (admitted) {
      if (serverConnection == null) {
        throw new IllegalStateException("reading must pause until the server is connected");
      }
      forward(bytes, serverConnection);
      return;
    }
    initialBytes =
        ByteBuffer.allocate(initialBytes.remaining() + bytes.remaining())
            .put(initialBytes)
            .put(bytes)
            .flip();
    admitted = admissionCheck.test(initialBytes.duplicate());
    if (admitted) {
      inbound.open(server.loop(), this, /* maxFrameBytes= */ 0);
      server.loop().schedule(0, this::connectToServer);
    }
  }

  private void connectToServer() {
    try {
      FramedConnection outbound =
          new FramedConnection(SocketChannel.open(), server.tls().get(), inbound::fail);
      outbound.registerWith(server.loop());
      outbound.startHandshake(new ResponseHandler(outbound), server.address());
      outbound.closed().thenAccept(inbound::close);
      inbound.closed().thenAccept(outbound::close);
    } catch (IOException e) {
      inbound.fail(e.toString());
    }
  }

  private static void forward(ByteBuffer bytes, FramedConnection destination) {
    if (bytes.hasRemaining()) {
      destination.send(
          new FrameFormat.Frame(FrameFormat.copyRemaining(bytes), FrameFormat.EMPTY_BUFFER));
    }
  }

  /** Pauses reading, for increasing times, while the other side still has unsent bytes. */
  private static final class ReadBackoff {
    private long blockedNanos;

    /**
     * Returns how long to pause reading, or 0 if the receiving side is not blocked.
     *
     * @throws IllegalArgumentException if it has been blocked for too long, which closes the
     *     connection
     */
    long nextDelayNanos(boolean isBlocked) {
      if (!isBlocked) {
        blockedNanos = 0;
        return 0;
      }
      long nanos = Math.min(MIN_WAIT_NANOS + blockedNanos, MAX_WAIT_NANOS);
      blockedNanos += nanos;
      if (blockedNanos > MAX_BLOCKED_NANOS) {
        throw new IllegalArgumentException("one side does not read its data");
      }
      return nanos;
    }
  }

  private final class ResponseHandler implements FramedConnection.UnframedHandler {
    private final FramedConnection outbound;

    ResponseHandler(FramedConnection outbound) {
      this.outbound = outbound;
    }

    @Override
    public void handleProgress() {
      if (serverConnection == null && (outbound.tls() == null || outbound.tls().isEstablished())) {
        outbound.open(server.loop(), this, /* maxFrameBytes= */ 0);
        forward(initialBytes, outbound);
        initialBytes = FrameFormat.EMPTY_BUFFER;
        serverConnection = outbound;
      }
    }

    @Override
    public long readDelayNanos(long now) {
      return responseBackoff.nextDelayNanos(inbound.bufferedBytes() > 0);
    }

    @Override
    public void handleBytes(ByteBuffer bytes) {
      forward(bytes, inbound);
    }
  }
}
