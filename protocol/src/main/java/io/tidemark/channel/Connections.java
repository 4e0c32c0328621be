package io.tidemark.channel;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import io.tidemark.memory.MemoryUse;
import io.tidemark.memory.NodeMemory;
import io.tidemark.protocol.IdentityCheck;
import io.tidemark.security.ClientMemory;
import io.tidemark.security.ConnectionLimits;
import io.tidemark.security.RateLimitedLogger;
import io.tidemark.security.SecuritySettings;
import io.tidemark.supervision.Supervisor;
import io.tidemark.wire.SystemIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/**
 * Opens the ports and connections of an actor system, and closes them when it ends. Greetings have
 * a thread of their own, so that strangers and TLS handshakes never delay records.
 */
public final class Connections implements Extension {
  private static final class Id extends ExtensionId<Connections> {
    private static final Id INSTANCE = new Id();

    @Override
    public Connections createExtension(ActorSystem<?> system) {
      return new Connections(system);
    }
  }

  private final RateLimitedLogger log =
      new RateLimitedLogger(LoggerFactory.getLogger(Connections.class));
  private final ExtendedActorSystem classic;
  private final Config config;
  private final Address self;
  private final Credentials own;
  private final ChannelLoop greeter;
  private final ChannelLoop data;

  /** Returns the instance of the actor system, and creates it at the first call. */
  public static Connections get(ActorSystem<?> system) {
    return Id.INSTANCE.apply(system);
  }

  private Connections(ActorSystem<?> system) {
    this.classic = (ExtendedActorSystem) Adapter.toClassic(system);
    this.config = system.settings().config();
    this.self = system.address();
    SecuritySettings settings = SecuritySettings.from(config);
    this.own =
        new Credentials(
            self.toString(),
            settings,
            settings.tls() ? new Certificates(classic) : null,
            ProtocolVersions.CURRENT,
            SystemIdentity.get(system));
    this.greeter = newLoop("tidemark-greetings");
    this.data = newLoop("tidemark-data", true);
  }

  ChannelLoop newLoop(String name) {
    return newLoop(name, false);
  }

  private ChannelLoop newLoop(String name, boolean runsActors) {
    try {
      ThreadFactory threads =
          task -> classic.threadFactory().newThread(Supervisor.get(classic).vital(task));
      ChannelLoop loop = new ChannelLoop(threads, name, runsActors);
      classic.registerOnTermination(loop::close);
      return loop;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a selector for connections", e);
    }
  }

  /**
   * @throws IllegalArgumentException with the path, the value and the allowed values
   */
  public static void checkSettings(Config config) {
    for (Port port : Port.values()) {
      port.number(config);
    }
    ArterySettings.proxyPort(config);
    maximum(config);
  }

  private static ConnectionLimits.Maximum maximum(Config config) {
    return ConnectionLimits.Maximum.from(config, "tidemark.security");
  }

  /**
   * Binds a port.
   *
   * @throws IllegalStateException when the port is in use, or the host is not this machine
   */
  public Listener listen(Port port) {
    return listen(
        port.toString(),
        new InetSocketAddress(host(), port.number(config)),
        port.setting(),
        ServerHandshake.protocol(own, port));
  }

  Listener listen(
      String name, InetSocketAddress address, String setting, Listener.Protocol protocol) {
    try {
      return new Listener(name, address, greeter, protocol, maximum(config));
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot listen on %s:%s: %s; stop what uses it, or set another %s"
              .formatted(address.getHostString(), address.getPort(), e.getMessage(), setting),
          e);
    }
  }

  /**
   * Where the ports listen. Others may reach the node at an address that its machine does not have.
   */
  String host() {
    String bind =
        config.getString(
            ArterySettings.proxyPort(config) == 0
                ? "akka.remote.artery.bind.hostname"
                : "tidemark.ports.bind-hostname");
    return bind.isEmpty() || bind.startsWith("<") ? self.getHost().orElseThrow() : bind;
  }

  /** Null without TLS. */
  Certificates certificates() {
    return own.certificates();
  }

  /**
   * Starts to connect. If that fails, the returned connection closes.
   *
   * @param opened gets the connection when both sides have authenticated. It must end the greeting
   *     before it returns
   * @throws IOException when the process has no socket left
   */
  public Connection connect(ConnectionTarget target, Consumer<Connection> opened)
      throws IOException {
    return connect(target, own.identity(), opened);
  }

  Connection connect(ConnectionTarget target, IdentityCheck identity, Consumer<Connection> opened)
      throws IOException {
    Connection connection =
        new Connection(
            SocketChannel.open(),
            own.certificates() == null ? null : own.certificates().calling(target.address()),
            fault ->
                log.warn(
                    () ->
                        "Connection to the %s port at %s: %s; it is retried"
                            .formatted(target.port(), target.address(), fault)));
    ClientHandshake greeting = new ClientHandshake(connection, own.with(identity), target, opened);
    // If the loop ends before it runs the task, it closes the socket.
    connection.join(greeter);
    greeter.schedule(0, () -> connection.greet(greeting, target.address()));
    return connection;
  }

  /**
   * Starts to answer the clients that connect to the listener. They get a thread of their own, so
   * that their requests never delay the connections between nodes.
   *
   * @param services its argument runs a task on that thread
   */
  public void serveClients(Listener listener, Function<Executor, ClientService> services) {
    int frameBytes = ArterySettings.frameBytes(config);
    ClientMemory memory =
        new ClientMemory(
            NodeMemory.of(classic).open(MemoryUse.REQUESTS, "client-port"), 4L * frameBytes);
    ChannelLoop loop = newLoop("tidemark-clients");
    ClientService service = services.apply(task -> loop.schedule(0, task));
    listener.accept(
        (connection, principal) -> {
          ClientConnection client =
              new ClientConnection(connection, principal, service, memory, own.identity());
          connection.open(loop, client, frameBytes);
          connection.closed().thenRun(client::progressed);
        });
  }

  /** Runs a short task on the thread of the greetings, unless the actor system has ended. */
  public void schedule(long delayNanos, Runnable task) {
    greeter.schedule(delayNanos, task);
  }

  ChannelLoop dataLoop() {
    return data;
  }
}
