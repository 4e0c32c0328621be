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
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the bytes of one connection between a remote peer and this node's Akka remoting. It is
 * part of the proxy that protects Akka remoting from floods of connections ({@link
 * LimitingProxies}). The server is contacted only after the peer has completed its TLS handshake.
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
  record Server(InetSocketAddress address, Supplier<@Nullable TlsSession> tls, SelectorLoop loop) {
    /**
     * Connects to the server for a peer, whose connection is closed when the new one closes.
     * Returns null if no socket can be opened.
     */
    @Nullable FramedConnection connect(
        FramedConnection inbound, Function<FramedConnection, FramedConnection.Handler> handler) {
      try {
        FramedConnection outbound =
            new FramedConnection(SocketChannel.open(), tls.get(), inbound::fail);
        outbound.registerWith(loop);
        outbound.startHandshake(handler.apply(outbound), address);
        outbound.closed().thenAccept(inbound::close);
        return outbound;
      } catch (IOException e) {
        inbound.fail(e.toString());
        return null;
      }
    }
  }

  private final FramedConnection inbound;
  private final Server server;
  private final BooleanSupplier admissionCheck;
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
   * @param admissionCheck is called after each read, and returns whether the peer may now reach the
   *     server. It throws to reject the peer
   */
  ProxyConnection(FramedConnection inbound, Server server, BooleanSupplier admissionCheck) {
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
    admitted = admissionCheck.getAsBoolean();
    if (admitted) {
      inbound.open(server.loop(), this, /* maxFrameBytes= */ 0);
      server.loop().schedule(0, this::connectToServer);
    }
  }

  private void connectToServer() {
    FramedConnection outbound = server.connect(inbound, ResponseHandler::new);
    if (outbound != null) {
      inbound.closed().thenAccept(outbound::close);
    }
  }

  static void forward(ByteBuffer bytes, FramedConnection destination) {
    if (bytes.hasRemaining()) {
      destination.send(
          new FrameFormat.Frame(FrameFormat.copyRemaining(bytes), FrameFormat.EMPTY_BUFFER));
    }
  }

  /** Pauses reading, for increasing times, while the other side still has unsent bytes. */
  static final class ReadBackoff {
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
