package io.tidemark.channel;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import com.typesafe.config.Config;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.settings.SettingsReader;
import io.tidemark.wire.MessageSender;
import io.tidemark.wire.ReplicaMessage;
import io.tidemark.wire.ReplicaMessage.Data;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Separate connections for the data path, in addition to the actor system's transport. A message
 * then passes through fewer threads. Other messages do not wait behind records.
 *
 * <p>A node with a broker listens. Another node connects when it has found a replica there, and
 * answers use the same connection. If there is no connection, the actor system's transport carries
 * the messages. A test transport that must see every message carries all of them.
 *
 * <p>A received request reaches only a replica, and its answer goes only to the node at the other
 * end of the connection. A received reply reaches only an actor that has asked that node.
 */
public final class DataChannels implements Extension, MessageSender {
  private static final Logger LOG = LoggerFactory.getLogger(DataChannels.class);

  private static final long RETRY_NANOS = 1_000_000_000;

  private static final class Id extends ExtensionId<DataChannels> {
    private static final Id INSTANCE = new Id();

    @Override
    public DataChannels createExtension(ActorSystem<?> system) {
      return new DataChannels(system);
    }
  }

  /** Decides which requests from other nodes are delivered. It must be fast. */
  public interface Admission {
    /**
     * Returns whether {@code to} is this node's replica for the request, and that node may send it.
     */
    boolean admits(Address sender, ActorRef<?> to, ReplicaRequest<?> request);
  }

  /** The port of a node, and the earliest time for the next attempt to connect. */
  private record Route(int port, AtomicLong retryAt) {}

  private final ActorRefResolver resolver;
  private final Executor blocking;

  private final Address self;
  private final int maxFrameBytes;

  /** Null when data connections are disabled. */
  private final Connections connections;

  private final Map<Address, NodeConnection> open = new ConcurrentHashMap<>();
  private final Map<Address, Route> routes = new ConcurrentHashMap<>();
  private final ReplyFilter replyFilter = new ReplyFilter();
  private volatile Admission admission = (sender, to, request) -> false;
  private int port;

  /** Returns the instance of the actor system, and creates it at the first call. */
  public static DataChannels get(ActorSystem<?> system) {
    return Id.INSTANCE.apply(system);
  }

  private DataChannels(ActorSystem<?> system) {

    Config config = system.settings().config();
    this.resolver = ActorRefResolver.get(system);
    this.blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
    this.self = system.address();
    this.connections = self.hasGlobalScope() && isEnabled(config) ? Connections.get(system) : null;
    this.maxFrameBytes = ArterySettings.frameBytes(config);
    if (connections != null) {
      replyFilter.expireOn(connections.dataLoop());
    }
  }

  static boolean isEnabled(Config config) {
    String artery = "akka.remote.artery.";
    return isOn(config)
        && config.getString(artery + "transport").endsWith("tcp")
        && !config.getBoolean(artery + "advanced.test-mode");
  }

  private static boolean isOn(Config config) {
    return new SettingsReader(config).isOn("tidemark.data-connections");
  }

  /**
   * @throws IllegalArgumentException when the setting is wrong; the message has its path, its value
   *     and the allowed values
   */
  public static void checkSettings(Config config) {
    isOn(config);
  }

  /**
   * Maximum size of a message from an actor system to a replica. The transport drops larger
   * messages without an error for the sender.
   */
  public static int largestMessage(Config config) {
    boolean hasLargeStream =
        !config.getStringList("akka.remote.artery.large-message-destinations").isEmpty();
    return isEnabled(config) || hasLargeStream
        ? ArterySettings.frameBytes(config)
        : (int) Math.min(Integer.MAX_VALUE, config.getBytes(ArterySettings.FRAME));
  }

  /**
   * Starts to accept connections. Only nodes with replicas need this.
   *
   * @throws IllegalStateException when the port cannot be opened
   */
  public synchronized void listen(Admission requests) {
    if (connections == null || port > 0) {
      return;
    }
    admission = requests;
    Listener listener = connections.listen(Port.DATA);
    listener.accept((connection, caller) -> opened(connection, RefNumbers.addressOf(caller)));
    port = listener.number();
  }

  /** The port on which this node listens, for other nodes; 0 when it does not listen. */
  public synchronized int port() {
    return port;
  }

  /**
   * Records that a replica was found. Messages to its node may use a data connection if it listens.
   *
   * @param port the node's {@link #port()}
   */
  public void found(ActorRef<?> replica, int port) {
    Address node = replica.path().address();
    if (connections == null || port <= 0 || node.hasLocalScope()) {
      return;
    }
    Route known = routes.get(node);
    if (known == null || known.port() != port) {
      routes.put(node, new Route(port, new AtomicLong(System.nanoTime())));
    }
    reconnect(node);
  }

  /**
   * Sends a message over a data connection if there is one, and otherwise through the actor
   * system's transport.
   */
  @Override
  public <T> void tell(ActorRef<T> to, T message) {
    Address node = to.path().address();
    if (connections != null && message instanceof Data data && node.hasGlobalScope()) {
      if (data instanceof ReplicaMessage.Ask ask) {
        replyFilter.add(ask.replyTo(), node);
      }
      NodeConnection connection = open.get(node);
      if (connection == null) {
        reconnect(node);
      } else if (connection.send(to, data)) {
        return;
      }
    }
    to.tell(message);
  }

  private void reconnect(Address node) {
    Route route = routes.get(node);
    long now = System.nanoTime();
    if (route == null || open.containsKey(node)) {
      return;
    }
    long retryAt = route.retryAt().get();
    if (now - retryAt >= 0 && route.retryAt().compareAndSet(retryAt, now + RETRY_NANOS)) {
      blocking.execute(() -> connect(node, route.port()));
    }
  }

  /** Blocks while the host name is resolved. */
  private void connect(Address node, int to) {
    try {
      InetSocketAddress address = new InetSocketAddress(node.getHost().orElseThrow(), to);
      connections.connect(
          new ConnectionTarget(Port.DATA, address, node.toString()),
          connection -> opened(connection, node));
    } catch (IOException | RuntimeException e) {
      LOG.debug(
          "no data connection to {}, port {}; Akka's transport is used instead: {}",
          node,
          to,
          e.toString());
    }
  }

  private void opened(Connection connection, Address peer) {
    RefNumbers refs = new RefNumbers(resolver, List.of(self, peer), connection::sendWithNext);
    NodeConnection toPeer =
        new NodeConnection(
            connection, refs, maxFrameBytes, (to, message) -> deliver(peer, to, message));
    connection.open(connections.dataLoop(), toPeer, maxFrameBytes);
    open.put(peer, toPeer);
    connection.closed().thenRun(() -> open.remove(peer, toPeer));
  }

  /** A dropped message leaves the connection open, because its actor may just have stopped. */
  private void deliver(Address peer, ActorRef<Object> to, Data message) {
    boolean isExpected =
        message instanceof ReplicaMessage.Ask ask
            ? ask.replyTo().path().address().equals(peer)
                && admission.admits(peer, to, ask.request())
            : replyFilter.contains(to, peer);
    if (isExpected) {
      to.tell(message);
    }
  }
}
