package io.tidemark.internal.channel.socket;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Accepts TCP connections on one port, and limits their number ({@link ConnectionLimits}). The
 * port's {@link Protocol} decides what happens to a new connection. On Tidemark's own ports, a
 * handshake negotiates the protocol version and any authentication, and only connections that pass
 * it reach the callback of {@link #startAccepting}. On the proxies in front of Akka's ports, the
 * connection's bytes are forwarded instead.
 */
public final class PortListener implements SelectorLoop.Selectable {
  private static final int BACKLOG = 1_024;

  /**
   * The pause after a failed accept. It prevents a busy loop when file descriptors have run out.
   */
  private static final long ACCEPT_BACKOFF_NANOS = MILLISECONDS.toNanos(100);

  /**
   * Sets up each connection that the port accepts.
   *
   * @param tls returns the TLS session for a peer, or null for plain TCP
   * @param handshake creates the handler for the handshake, which passes the peer's name to the
   *     given callback once the peer is authenticated
   */
  public record Protocol(
      Function<InetSocketAddress, @Nullable TlsSession> tls,
      BiFunction<FramedConnection, Consumer<String>, FramedConnection.Handler> handshake) {}

  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(PortListener.class));
  private final String portName;
  private final SelectorLoop loop;
  private final Protocol protocol;
  private final ConnectionLimits<FramedConnection> limits;
  private final ServerSocketChannel server;
  private final SelectionKey key;
  private volatile @Nullable BiConsumer<FramedConnection, String> onAuthenticated;

  public PortListener(
      String portName,
      InetSocketAddress address,
      SelectorLoop loop,
      Protocol protocol,
      ConnectionLimits.Maximum maximum)
      throws IOException {
    this.portName = portName;
    this.loop = loop;
    this.protocol = protocol;
    this.limits = new ConnectionLimits<>(maximum);
    this.server = ServerSocketChannel.open();
    try {
      server.bind(address, BACKLOG);
      this.key = loop.register(server, this);
    } catch (IOException e) {
      server.close();
      throw e;
    }
  }

  public int localPort() {
    return server.socket().getLocalPort();
  }

  /**
   * Starts to accept connections.
   *
   * @param receiver receives each authenticated connection with the node's address or the client's
   *     principal. It must end the handshake, for example with {@link FramedConnection#open},
   *     before it returns
   */
  public void startAccepting(BiConsumer<FramedConnection, String> receiver) {
    onAuthenticated = receiver;
    key.interestOps(SelectionKey.OP_ACCEPT);
    loop.wakeUp();
  }

  @Override
  public void handleReady(SelectionKey selected, long now) {
    try {
      SocketChannel socket = server.accept();
      if (socket != null) {
        startHandshake(socket, (InetSocketAddress) socket.getRemoteAddress());
      }
    } catch (IOException e) {
      log.warn(() -> "The %s port cannot accept a connection; retrying: %s".formatted(portName, e));
      key.interestOps(0);
      loop.schedule(ACCEPT_BACKOFF_NANOS, () -> startAccepting(connectionReceiver()));
    }
  }

  /**
   * Starts the handshake on an accepted socket, and closes an unauthenticated connection if the
   * port now has too many.
   */
  private void startHandshake(SocketChannel socket, InetSocketAddress peer) {
    FramedConnection connection =
        new FramedConnection(
            socket,
            protocol.tls().apply(peer),
            fault ->
                log.warn(
                    () ->
                        "Connection from %s to the %s port: %s".formatted(peer, portName, fault)));
    Optional<FramedConnection> evicted = limits.add(connection, peer.getAddress());
    connection.closed().thenRun(() -> limits.remove(connection));
    Consumer<String> handOver =
        peerName -> {
          limits.markAuthenticated(connection);
          connectionReceiver().accept(connection, peerName);
        };
    connection.registerWith(loop);
    connection.startHandshake(protocol.handshake().apply(connection, handOver), /* target= */ null);
    evicted.ifPresent(it -> it.fail("too many connections; see tidemark.security.max-connections"));
  }

  @Override
  public void close(String reason) {
    SelectorLoop.closeQuietly(server);
  }

  private BiConsumer<FramedConnection, String> connectionReceiver() {
    if (onAuthenticated == null) {
      throw new IllegalStateException("a port accepts no connections before it has a receiver");
    }
    return onAuthenticated;
  }
}
