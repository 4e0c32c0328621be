package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import io.tidemark.internal.channel.handshake.ClientHandshake;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.handshake.HandshakeCredentials;
import io.tidemark.internal.channel.handshake.MutualTls;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.handshake.ServerHandshake;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.channel.socket.ReservedPort;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ActorSystemIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The Akka extension that opens Tidemark's own TCP ports and outgoing connections, and closes them
 * when the actor system terminates. These connections exist beside Akka's remoting: they carry
 * Tidemark's messages between nodes, and serve clients outside of the cluster.
 *
 * <p>It owns the credentials and the selector threads. Handshakes run on a separate thread, so that
 * TLS negotiation and unauthenticated peers cannot delay replication.
 */
public final class ConnectionsExtension implements Extension {
  private static final ExtensionId<ConnectionsExtension> ID =
      ExtensionIds.typed(ConnectionsExtension::new);

  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(ConnectionsExtension.class));
  private final ExtendedActorSystem classicSystem;
  private final Config config;
  private final Address selfAddress;
  private final HandshakeCredentials credentials;
  private final SelectorLoop handshakeLoop;
  private final SelectorLoop dataLoop;

  /** Returns the actor system's instance of this extension, which the first call creates. */
  public static ConnectionsExtension get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private ConnectionsExtension(ActorSystem<?> system) {
    this.classicSystem = (ExtendedActorSystem) Adapter.toClassic(system);
    this.config = system.settings().config();
    this.selfAddress = system.address();
    SecuritySettings settings = SecuritySettings.from(config);
    this.credentials =
        new HandshakeCredentials(
            selfAddress.toString(),
            settings,
            settings.tls() ? new MutualTls(classicSystem) : null,
            ProtocolVersions.CURRENT,
            ActorSystemIdentity.get(system));
    this.handshakeLoop = newLoop("tidemark-greetings");
    this.dataLoop = newLoop("tidemark-data", /* runsActors= */ true);
  }

  /** Starts a selector thread, which stops when the actor system terminates. */
  SelectorLoop newLoop(String name) {
    return newLoop(name, /* runsActors= */ false);
  }

  private SelectorLoop newLoop(String name, boolean runsActors) {
    try {
      ThreadFactory threads =
          task ->
              classicSystem
                  .threadFactory()
                  .newThread(FatalFailureMonitor.get(classicSystem).failNodeOnError(task));
      SelectorLoop loop = new SelectorLoop(threads, name, runsActors);
      classicSystem.registerOnTermination(loop::close);
      return loop;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a selector for connections", e);
    }
  }

  /**
   * Validates the settings for ports and connection limits without opening a port.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static void checkSettings(Config config) {
    for (PortKind port : PortKind.values()) {
      port.configuredPort(config);
    }
    ArterySettings.proxyPort(config);
    new SettingsReader(config).getString("tidemark.ports.bind-hostname");
    readConnectionLimits(config);
  }

  private static ConnectionLimits.Maximum readConnectionLimits(Config config) {
    return ConnectionLimits.Maximum.from(config, "tidemark.security");
  }

  /**
   * Binds one of Tidemark's own ports. The listener accepts no connections until {@link
   * PortListener#startAccepting} is called.
   *
   * @throws IllegalStateException if the port is in use, or the address is not one of this host's
   */
  public PortListener listen(PortKind port) {
    return listen(port, port.configuredPort(config).orElse(0));
  }

  /** Binds one of Tidemark's own ports to the given number instead of the configured one. */
  public PortListener listen(PortKind port, int number) {
    return listen(
        port.toString(),
        new InetSocketAddress(bindHost(), number),
        port.settingPath(),
        ServerHandshake.protocol(credentials, port));
  }

  /**
   * Binds a port whose connections are accepted on the handshake thread.
   *
   * @param setting the path of the port's setting, for error messages
   */
  PortListener listen(
      String name, InetSocketAddress address, String setting, PortListener.Protocol protocol) {
    return listen(name, address, setting, protocol, handshakeLoop);
  }

  PortListener listen(
      String name,
      InetSocketAddress address,
      String setting,
      PortListener.Protocol protocol,
      SelectorLoop loop) {
    if (address.isUnresolved()) {
      throw new IllegalStateException(
          ("cannot open the %s port, because this node's host name %s does not resolve. On Kubernetes,"
                  + " use the pod's fully qualified name, which is in /etc/hosts from the start, or"
                  + " set %s to the pod's IP address")
              .formatted(name, address.getHostString(), bindHostSetting()));
    }
    try {
      return new PortListener(name, address, loop, protocol, readConnectionLimits(config));
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot listen on %s:%s: %s; stop what uses it, or set another %s"
              .formatted(address.getHostString(), address.getPort(), e.getMessage(), setting),
          e);
    }
  }

  /** Reserves a free port, until the caller releases it or the actor system terminates. */
  public ReservedPort reservePort() {
    try {
      ReservedPort port = new ReservedPort(bindHost());
      classicSystem.registerOnTermination(port::close);
      return port;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot reserve a port on " + bindHost(), e);
    }
  }

  /**
   * Returns the host to which the ports bind. It can differ from the address at which others reach
   * the node, for example behind NAT.
   */
  String bindHost() {
    String configuredHost = config.getString(bindHostSetting());
    return configuredHost.isEmpty() || configuredHost.startsWith("<")
        ? selfAddress.getHost().orElseThrow()
        : configuredHost;
  }

  private String bindHostSetting() {
    return ArterySettings.proxyPort(config) == 0
        ? "akka.remote.artery.bind.hostname"
        : "tidemark.ports.bind-hostname";
  }

  /** Returns the token that admits a peer to this node's port if there is no TLS and no secret. */
  String portToken() {
    return credentials.portToken();
  }

  /** Returns the source of TLS sessions. Call this method only if TLS is enabled. */
  MutualTls requireCertificates() {
    return credentials.requireCertificates();
  }

  /**
   * Starts to connect to another node. If that fails, the returned connection closes.
   *
   * @param onAuthenticated receives the connection when both sides have authenticated. It must call
   *     {@link FramedConnection#open} before it returns
   * @throws IOException if no socket can be created
   */
  FramedConnection connect(ConnectionTarget target, Consumer<FramedConnection> onAuthenticated)
      throws IOException {
    return connect(target, credentials.identity(), onAuthenticated);
  }

  FramedConnection connect(
      ConnectionTarget target, IdentityCheck identity, Consumer<FramedConnection> onAuthenticated)
      throws IOException {
    FramedConnection connection =
        new FramedConnection(
            SocketChannel.open(),
            credentials.certificates() == null
                ? null
                : credentials.certificates().newClientSession(target.address()),
            fault ->
                log.warn(
                    () ->
                        "Connection to the %s port at %s: %s; it is retried"
                            .formatted(target.kind().port(), target.address(), fault)));
    ClientHandshake handshake =
        new ClientHandshake(
            connection, credentials.withIdentity(identity), target, onAuthenticated);
    // Register with the loop first, so that the loop closes the socket if it stops before it starts
    // the handshake.
    connection.registerWith(handshakeLoop);
    handshakeLoop.schedule(0, () -> connection.startHandshake(handshake, target.address()));
    return connection;
  }

  /**
   * Starts to serve the clients that connect to the listener. They get a thread of their own, so
   * that their requests never delay the connections between nodes.
   *
   * @param handlerFactory creates the request handler, given an executor for that thread
   */
  public void serveClients(
      PortListener listener, Function<Executor, ClientRequestHandler> handlerFactory) {
    int frameBytes = FrameSize.acceptedBytes(config);
    ClientMemoryLimiter memory =
        new ClientMemoryLimiter(
            MemoryBudgetExtension.of(classicSystem).open(MemoryCategory.REQUESTS, "client-port"),
            4L * frameBytes);
    SelectorLoop loop = newLoop("tidemark-clients");
    ClientRequestHandler requestHandler = handlerFactory.apply(task -> loop.schedule(0, task));
    listener.startAccepting(
        (connection, principal) -> {
          ClientConnection client =
              new ClientConnection(
                  connection,
                  principal,
                  requestHandler,
                  memory,
                  credentials.identity(),
                  loop::schedule);
          connection.open(loop, client, frameBytes);
          connection.closed().thenRun(client::handleProgress);
        });
  }

  /** Runs a short task on the handshake thread, unless the actor system has terminated. */
  void schedule(long delayNanos, Runnable task) {
    handshakeLoop.schedule(delayNanos, task);
  }

  /** Returns the selector thread that serves connections for records after their handshake. */
  SelectorLoop dataLoop() {
    return dataLoop;
  }
}
