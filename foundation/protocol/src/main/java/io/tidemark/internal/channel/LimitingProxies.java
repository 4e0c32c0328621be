package io.tidemark.internal.channel;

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
import java.util.Set;

/**
 * Starts TCP proxies in front of Akka's remoting port (Artery) and the node's HTTP server, so that
 * unauthenticated peers cannot exhaust the node's memory by opening connections.
 *
 * <p>A proxy limits the number of connections, and the time that a peer may take to complete the
 * TLS handshake (Artery) or to send its request's headers (HTTP, which has further limits in {@link
 * HttpProxyConnection}). The server behind the proxy listens only on the loopback address, so other
 * hosts cannot bypass the proxy. The proxy for Artery requires TLS, and runs only if {@code
 * tidemark.ports.artery} enables it.
 */
public final class LimitingProxies {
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
                    () -> {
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
   * @param server an HTTP/1 server that handles one request for each connection, and then closes it
   * @param probePaths the paths of the health checks, which never wait for other requests
   */
  public static HttpProxy startHttpProxy(
      ActorSystem<?> system,
      InetSocketAddress address,
      String setting,
      InetSocketAddress server,
      Set<String> probePaths) {
    ConnectionsExtension connections = ConnectionsExtension.get(system);
    SelectorLoop acceptLoop = connections.newLoop("tidemark-http-accept");
    SelectorLoop forwardLoop = connections.newLoop("tidemark-http-proxy");
    var http = new HttpProxyConnection.Port(server, forwardLoop, probePaths);
    PortListener listener =
        connections.listen(
            "HTTP",
            address,
            setting,
            new PortListener.Protocol(
                peer -> null,
                (connection, onAuthenticated) -> new HttpProxyConnection(connection, http)),
            acceptLoop);
    listener.startAccepting((connection, name) -> {});
    return new HttpProxy(listener.localPort(), acceptLoop, forwardLoop);
  }
}
