package io.tidemark.internal.channel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import io.tidemark.internal.channel.handshake.MutualTls;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.channel.socket.TlsSession;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/**
 * Starts TCP proxies in front of Akka's remoting port (Artery) and the node's HTTP server, so that
 * unauthenticated peers cannot exhaust the node's memory by opening connections.
 *
 * <p>A proxy limits the number of connections, and the time that a peer may take to complete the
 * TLS handshake (Artery) or to send its first request's headers (HTTP). The server behind the proxy
 * listens only on the loopback address, so other hosts cannot bypass the proxy. The proxy for
 * Artery requires TLS, and runs only if {@code tidemark.ports.artery} enables it.
 */
public final class LimitingProxies {
  /**
   * The maximum size of a connection's first HTTP headers. It exceeds the limit for Tidemark's
   * handshake, because browsers send cookies.
   */
  private static final int MAX_HEADER_BYTES = 16 << 10;

  /** An open HTTP port. It has its own selector threads, so ending them closes all its sockets. */
  public record HttpProxy(int port, SelectorLoop acceptLoop, SelectorLoop forwardLoop) {
    /** Closes the port and its connections, and blocks until that is done. */
    public void close() {
      acceptLoop.close();
      forwardLoop.close();
    }
  }

  private LimitingProxies() {}

  /**
   * Starts the proxy for Artery if {@code tidemark.ports.artery} enables it. The proxy admits only
   * peers with a node's certificate.
   */
  public static void startArteryProxy(ActorSystem<?> system) {
    int port = ArterySettings.proxyPort(system.settings().config());
    if (port == 0) {
      return;
    }
    ConnectionsExtension connections = ConnectionsExtension.get(system);
    MutualTls certificates = connections.requireCertificates();
    String host = system.address().getHost().orElseThrow();
    var artery =
        new ProxyConnection.Server(
            boundAddress(system),
            () -> certificates.newArteryClientSession(host, port),
            connections.newLoop("tidemark-artery-proxy"));
    var protocol =
        new PortListener.Protocol(
            peer -> certificates.newArteryServerSession(host, port),
            (connection, onAuthenticated) ->
                new ProxyConnection(
                    connection,
                    artery,
                    bytes -> {
                      TlsSession tls =
                          requireNonNull(
                              connection.tls(), "this port gives each connection a TLS session");
                      if (!tls.isEstablished()) {
                        return false;
                      }
                      certificates.checkIsNode(tls.session(), host, false);
                      onAuthenticated.accept(connection.peerHost());
                      return true;
                    }));
    connections
        .listen(
            "Artery",
            new InetSocketAddress(connections.bindHost(), port),
            ArterySettings.ARTERY_PORT,
            protocol)
        .startAccepting((connection, name) -> {});
  }

  /** Returns the local address on which Artery itself listens. */
  private static InetSocketAddress boundAddress(ActorSystem<?> system) {
    var provider =
        (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
    Address bound = ((ArteryTransport) provider.transport()).bindAddress().address();
    return new InetSocketAddress(bound.getHost().orElseThrow(), bound.getPort().orElseThrow());
  }

  /**
   * Opens a proxy for plain HTTP. Its connections never count as authenticated, so at the
   * connection limit a new one can always replace an old one.
   *
   * @param setting the name of the port's setting, for errors
   */
  public static HttpProxy startHttpProxy(
      ActorSystem<?> system, InetSocketAddress address, String setting, InetSocketAddress server) {
    ConnectionsExtension connections = ConnectionsExtension.get(system);
    SelectorLoop acceptLoop = connections.newLoop("tidemark-http-accept");
    SelectorLoop forwardLoop = connections.newLoop("tidemark-http-proxy");
    var http = new ProxyConnection.Server(server, () -> null, forwardLoop);
    PortListener listener =
        connections.listen(
            "HTTP",
            address,
            setting,
            new PortListener.Protocol(
                peer -> null,
                (connection, onAuthenticated) ->
                    new ProxyConnection(connection, http, LimitingProxies::hasCompleteHeaders)),
            acceptLoop);
    listener.startAccepting((connection, name) -> {});
    return new HttpProxy(listener.localPort(), acceptLoop, forwardLoop);
  }

  /**
   * Returns whether the bytes contain all headers of an HTTP request.
   *
   * @throws IllegalArgumentException if the headers exceed the size limit
   */
  @SuppressWarnings("ByteBufferBackingArray") // The buffer was allocated with its own array.
  private static boolean hasCompleteHeaders(ByteBuffer bytes) {
    int length = Math.min(bytes.remaining(), MAX_HEADER_BYTES);
    boolean hasEnd = new String(bytes.array(), 0, length, ISO_8859_1).contains("\r\n\r\n");
    if (!hasEnd && length == MAX_HEADER_BYTES) {
      throw new IllegalArgumentException("the request has more than 16 KiB of headers");
    }
    return hasEnd;
  }
}
