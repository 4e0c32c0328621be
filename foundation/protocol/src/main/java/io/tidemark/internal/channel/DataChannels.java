package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameBufferPool;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ActorSystemIdentity;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Carries requests to replicas, such as produce and fetch requests, over dedicated TCP connections
 * between nodes. Compared with Akka's remoting (Artery), a message passes through fewer threads,
 * and other actor messages do not queue behind large record batches.
 *
 * <p>A request is addressed to a node, which finds the replica by the request's partition. Each
 * node that runs a broker listens on a data port, and other nodes connect when they have a request
 * for it. Without a connection, messages fall back to Artery (see {@link NodeRoute}). They always
 * use Artery if {@code tidemark.data-connections} is off, or if Artery does not run over TCP. In
 * Artery's test mode, the connections drop the messages that a test has blocked ({@link
 * ArteryBlackholes}).
 *
 * <p>Invariant: a peer cannot use a connection to reach arbitrary actors. A request is delivered
 * only to a replica, and only if its reply goes back to that peer. A reply is delivered only to an
 * actor that has recently sent a request to that peer.
 */
public final class DataChannels implements Extension {
  private static final Logger LOG = EscapingLogger.of(DataChannels.class);

  private static final DispatcherSelector DISPATCHER =
      DispatcherSelector.fromConfig("tidemark.dispatcher");

  private static final ExtensionId<DataChannels> ID = ExtensionIds.typed(DataChannels::new);

  private final ActorSystem<?> system;
  private final ActorRefResolver resolver;
  private final Executor blockingExecutor;
  private final ExecutionContextExecutor dispatcher;

  private final Address selfAddress;
  private final int maxFrameBytes;
  private final FrameBufferPool framePool;

  /** The extension that opens the data connections, or null if they are disabled. */
  private final @Nullable ConnectionsExtension connections;

  /** The links that a test has blocked, or null outside Artery's test mode. */
  private final @Nullable ArteryBlackholes blackholes;

  private final Map<Address, NodeConnection> openConnections = new ConcurrentHashMap<>();

  /**
   * The route to each node that this node has contacted. Locking this map keeps each route's
   * connection consistent with the map of open connections.
   */
  private final Map<Address, NodeRoute> routes = new ConcurrentHashMap<>();

  /** Caches the parsed address of each node's actor system by its {@code host:port}. */
  private final Map<String, Address> parsedAddresses = new ConcurrentHashMap<>();

  /** The local actors that may receive a reply, because they have recently sent a request. */
  private final ReplyFilter recentRequesters = new ReplyFilter(Duration.ofMinutes(1));

  /** The idle followers that may receive a reply, whose fetches wait at the leader for minutes. */
  private final ReplyFilter parkedFollowers =
      new ReplyFilter(Duration.ofMillis(FetchRequest.PARKED_WAIT_MS).plusMinutes(1));

  private final ArteryBacklog arteryBacklog = new ArteryBacklog();

  private volatile Consumer<Ask> localReplicas = request -> {};
  private volatile boolean hasReceivedRecords;
  private int port;

  /** Returns the actor system's instance of this extension, which the first call creates. */
  public static DataChannels get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private DataChannels(ActorSystem<?> system) {

    Config config = system.settings().config();
    this.system = system;
    this.resolver = ActorRefResolver.get(system);
    this.blockingExecutor =
        system.dispatchers().lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
    this.dispatcher = system.dispatchers().lookup(DISPATCHER);
    this.selfAddress = system.address();
    this.framePool =
        new FrameBufferPool(
            MemoryBudgetExtension.of(system).open(MemoryCategory.TAIL_CACHE, "spare frames"));
    this.connections =
        selfAddress.hasGlobalScope() && isEnabled(config) ? ConnectionsExtension.get(system) : null;
    this.blackholes = connections == null ? null : ArteryBlackholes.of(system);
    this.maxFrameBytes = ArterySettings.acceptedFrameBytes(config);
    if (connections != null) {
      recentRequesters.expirePeriodically(connections.dataLoop());
      parkedFollowers.expirePeriodically(connections.dataLoop());
    }
  }

  /**
   * Returns the array of a received message to the buffer pool. Nobody may use any part of the
   * array afterwards.
   */
  public void releaseFrame(byte[] frame) {
    framePool.release(frame);
  }

  /** Returns whether data connections are configured, and Artery's settings permit them. */
  static boolean isEnabled(Config config) {
    return readEnabledSetting(config)
        && config.getString("akka.remote.artery.transport").endsWith("tcp");
  }

  private static boolean readEnabledSetting(Config config) {
    return new SettingsReader(config).isOn("tidemark.data-connections");
  }

  /**
   * Validates {@code tidemark.data-connections}.
   *
   * @throws IllegalArgumentException if the setting is invalid
   */
  public static void checkSettings(Config config) {
    readEnabledSetting(config);
  }

  /**
   * Starts to accept requests and connections. Only nodes with replicas call it, once.
   *
   * @param requestHandler gets each request for this node's replicas, on a thread that it must not
   *     block
   * @throws IllegalStateException when the port cannot be opened
   */
  public synchronized void listen(Consumer<Ask> requestHandler) {
    localReplicas = requestHandler;
    if (connections != null) {
      PortListener listener = connections.listen(PortKind.DATA);
      SelectorLoop loop = connections.dataLoop();
      listener.startAccepting(
          (connection, peerAddress) ->
              handleConnectionOpened(connection, ActorRefTable.parseAddress(peerAddress), loop));
      port = listener.localPort();
    }
    Consumer<Ask> overArtery =
        request -> {
          arteryBacklog.recordContact(request.replyTo().path().address());
          requestHandler.accept(request);
        };
    system.systemActorOf(
        ActorFailurePolicy.RESTART.supervise(ReplicaRequestReceiver.create(overArtery, port)),
        ReplicaRequestReceiver.NAME,
        DISPATCHER);
  }

  /** Returns the port on which this node accepts data connections, or 0 if it accepts none. */
  synchronized int port() {
    return port;
  }

  /**
   * Sends a request to the replica of its partition on a node. Like any message, it can be lost.
   *
   * @param address {@code host:port} of the node's actor system, which may be this one
   */
  public void sendRequest(String address, Ask request) {
    Address node = parseAddress(address);
    if (node.equals(selfAddress)) {
      localReplicas.accept(request);
      return;
    }
    if (connections != null) {
      boolean isParked = request.request() instanceof FetchRequest fetch && fetch.isParked();
      ReplyFilter filter = isParked ? parkedFollowers : recentRequesters;
      filter.add(request.replyTo(), node);
    }
    routeTo(node).sendRequest(request);
  }

  /** Opens the connection to another node in the background, unless it is open. */
  public void connect(String address) {
    if (connections != null) {
      routeTo(parseAddress(address)).connectEagerly();
    }
  }

  /** Returns whether a data connection to the node is open, whichever side has opened it. */
  public boolean isConnectedTo(Address node) {
    return openConnections.containsKey(node);
  }

  /**
   * Returns whether produced or fetched records have ever arrived over a data connection. Tests
   * check this, because the fallback to Artery would otherwise hide that the connections are
   * unused.
   */
  public boolean hasReceivedRecords() {
    return hasReceivedRecords;
  }

  private Address parseAddress(String address) {
    Address cached = parsedAddresses.get(address);
    if (cached != null) {
      return cached;
    }
    return parsedAddresses.computeIfAbsent(
        address,
        it ->
            AddressFromURIString.parse(
                selfAddress.protocol() + "://" + selfAddress.system() + "@" + it));
  }

  private NodeRoute routeTo(Address node) {
    NodeRoute cached = routes.get(node);
    return cached != null ? cached : newRoute(node);
  }

  /**
   * Creates the route to a node, and gives it the connection that the node may already have opened
   * from its side.
   */
  private NodeRoute newRoute(Address node) {
    synchronized (routes) {
      NodeRoute route = routes.computeIfAbsent(node, it -> new NodeRoute(new NodeNetwork(it)));
      NodeConnection connection = openConnections.get(node);
      if (connection != null) {
        route.handleConnected(connection::sendRequest);
      }
      return route;
    }
  }

  /**
   * Sends a reply over a data connection if there is one. Everything else goes through the actor
   * system's transport.
   */
  public <T> void tell(ActorRef<T> recipient, T message) {
    NodeConnection connection = openConnections.get(recipient.path().address());
    boolean isSent =
        connection != null
            && message instanceof ReplicaMessage.Reply reply
            && connection.send(recipient, reply);
    if (!isSent && hasRoomInArtery(recipient.path().address(), message)) {
      recipient.tell(message);
    }
  }

  private boolean hasRoomInArtery(Address node, Object message) {
    return node.hasLocalScope()
        || !(message instanceof Data data)
        || arteryBacklog.tryAdd(node, DataMessageCodec.tailOf(data).remaining());
  }

  /** Performs the lookups, connection attempts and timers for the route to one node. */
  private final class NodeNetwork implements NodeRoute.Network {
    private final Address node;

    NodeNetwork(Address node) {
      this.node = node;
    }

    @Override
    public long now() {
      return System.nanoTime();
    }

    /**
     * Uses an actor selection, which, unlike an actor ref, still reaches the node after a restart
     * (see {@code BrokerActorLookup}).
     */
    @Override
    public void lookUp(NodeRoute route) {
      ForeignStages.detachInline(
              Patterns.askWithReplyTo(
                  system
                      .classicSystem()
                      .actorSelection(node + "/system/" + ReplicaRequestReceiver.NAME),
                  replyTo -> new ReplicaMessage.Locate(Adapter.toTyped(replyTo)),
                  Duration.ofNanos(NodeRoute.QUEUE_TIMEOUT_NANOS)))
          .thenAcceptAsync(
              located -> route.handleLocated((ReplicaMessage.Located) located), dispatcher);
    }

    @Override
    public void connect(int dataPort) {
      blockingExecutor.execute(() -> openConnection(dataPort));
    }

    /** Starts to connect to the node's data port, and blocks while the host name is resolved. */
    private void openConnection(int dataPort) {
      if (connections == null) {
        // The peer offers data connections, but this node has disabled them and keeps using Artery.
        return;
      }
      SelectorLoop loop = connections.dataLoop();
      try {
        InetSocketAddress address = new InetSocketAddress(node.getHost().orElseThrow(), dataPort);
        connections.connect(
            new ConnectionTarget(PortKind.DATA, address, node.toString()),
            connection -> handleConnectionOpened(connection, node, loop));
      } catch (IOException | RuntimeException e) {
        LOG.debug(
            "no data connection to {}, port {}; Akka's transport is used instead: {}",
            node,
            dataPort,
            e.toString());
      }
    }

    @Override
    public void scheduleTick(NodeRoute route) {
      system
          .scheduler()
          .scheduleOnce(
              Duration.ofNanos(NodeRoute.LOOKUP_INTERVAL_NANOS),
              route::handleTimePassed,
              dispatcher);
    }
  }

  /** Starts to use a connection, incoming or outgoing, for requests and replies to the peer. */
  private void handleConnectionOpened(
      FramedConnection connection, Address peer, SelectorLoop loop) {
    ActorRefTable refs =
        new ActorRefTable(resolver, List.of(selfAddress, peer), connection::sendWithNext);
    NodeConnection toPeer =
        new NodeConnection(
            connection,
            peer,
            blackholes,
            ActorSystemIdentity.get(system),
            refs,
            maxFrameBytes,
            request -> deliverRequest(peer, request),
            (recipient, reply) -> deliverReply(peer, recipient, reply));
    connection.useBufferPool(framePool);
    connection.open(loop, toPeer, maxFrameBytes);
    synchronized (routes) {
      openConnections.put(peer, toPeer);
      NodeRoute route = routes.get(peer);
      if (route != null) {
        route.handleConnected(toPeer::sendRequest);
      }
    }
    // Run this on another thread, because the connection may close while a route is sending and
    // holds its lock.
    connection.closed().thenRunAsync(() -> handleConnectionClosed(peer, toPeer), dispatcher);
  }

  /** Forgets a closed connection, unless a newer connection to the peer has already replaced it. */
  private void handleConnectionClosed(Address peer, NodeConnection connection) {
    synchronized (routes) {
      NodeRoute route = routes.get(peer);
      if (openConnections.remove(peer, connection) && route != null) {
        route.handleDisconnected();
      }
    }
  }

  /** Passes a request to the local replicas, provided that its reply goes back to the sender. */
  private void deliverRequest(Address peer, Ask request) {
    // Otherwise a peer could make a replica send its reply to any actor of this node.
    if (request.replyTo().path().address().equals(peer)) {
      noteRecords(request);
      localReplicas.accept(request);
    }
  }

  /**
   * Delivers a reply if its actor has recently sent a request to this peer. Other replies are
   * dropped without closing the connection, because they may merely be late.
   */
  private void deliverReply(Address peer, ActorRef<Object> recipient, Data reply) {
    if (recentRequesters.contains(recipient, peer) || parkedFollowers.contains(recipient, peer)) {
      noteRecords(reply);
      recipient.tell(reply);
    }
  }

  private void noteRecords(Data message) {
    if (!hasReceivedRecords && containsRecords(message)) {
      hasReceivedRecords = true;
    }
  }

  private static boolean containsRecords(Data message) {
    if (message instanceof Ask ask) {
      return ask.request() instanceof ProduceRequest produce && produce.batches().hasRemaining();
    }
    return message instanceof ReplicaMessage.Reply reply
        && reply.response() instanceof FetchResponse fetched
        && fetched.records().hasRemaining();
  }
}
