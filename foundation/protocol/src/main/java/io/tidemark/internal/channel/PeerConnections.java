package io.tidemark.internal.channel;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.AskPattern;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.channel.handshake.ConnectionKind;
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
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Akka extension that carries Tidemark's messages between nodes, over TCP connections of its
 * own. Compared with Akka's remoting (Artery), a message passes through fewer threads, and neither
 * the application's messages nor a fault of Artery can delay replication or an election.
 *
 * <p>A node is named by the {@code host:port} of its actor system, and listens on one further port,
 * {@code tidemark.ports.data}. A request is addressed to a node, and its type says whether a
 * replica, the broker or the quorum member gets it. <b>A reply must go through {@link #reply}</b>,
 * because Artery cannot serialize it.
 *
 * <p>Invariant: a message is lost only if its connection closes or cannot be opened, or if its
 * sender is told. Messages can be reordered when a connection is replaced. The protocols tolerate
 * both.
 */
public final class PeerConnections implements Extension {
  private static final ExtensionId<PeerConnections> ID = ExtensionIds.typed(PeerConnections::new);

  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(PeerConnections.class));
  private final ActorSystem<?> system;
  private final Address selfAddress;
  private final FrameBufferPool framePool;
  private final PeerMessageCodec codec;
  private final PeerInbox inbox;
  private final Map<Address, PeerDialer> peers = new ConcurrentHashMap<>();

  /** Caches the parsed address of each node's actor system by its {@code host:port}. */
  private final Map<String, Address> parsedAddresses = new ConcurrentHashMap<>();

  /** The threads for the connections, or null in an actor system without remoting. */
  private final @Nullable PeerResources shared;

  private @Nullable PortListener listener;

  /** Returns the actor system's instance of this extension, which the first call creates. */
  public static PeerConnections get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private PeerConnections(ActorSystem<?> system) {
    this.system = system;
    this.selfAddress = system.address();
    this.framePool =
        new FrameBufferPool(
            MemoryBudgetExtension.of(system).open(MemoryCategory.TAIL_CACHE, "spare frames"));
    this.codec = new PeerMessageCodec(system);
    this.inbox = new PeerInbox(system);
    if (selfAddress.hasLocalScope()) {
      this.shared = null;
      return;
    }
    ConnectionsExtension connections = ConnectionsExtension.get(system);
    SelectorLoop controlLoop = connections.newLoop("tidemark-control");
    this.shared =
        new PeerResources(
            system, connections, controlLoop, framePool, codec, inbox, ArteryBlackholes.of(system));
    inbox.expirePeriodically(controlLoop);
  }

  /**
   * Returns the port for other nodes, which the first call binds. It accepts no connections before
   * {@link #listen}.
   *
   * @throws IllegalStateException if the port cannot be opened
   */
  public int port() {
    return bind().localPort();
  }

  private synchronized PortListener bind() {
    if (listener == null) {
      listener = ConnectionsExtension.get(system).listen(PortKind.DATA);
    }
    return listener;
  }

  /**
   * Starts to accept connections and requests. Only a node calls it, once.
   *
   * @param replicas gets each request for this node's replicas, on a thread that it must not block
   * @throws IllegalStateException if the port cannot be opened
   */
  public void listen(Consumer<Ask> replicas) {
    inbox.setReplicas(replicas);
    bind().startAccepting(this::accept);
    PortLookup.serve(
        system, new PortLookup.Answer(port(), ConnectionsExtension.get(system).portToken()));
  }

  private void accept(FramedConnection connection, String peerAddress) {
    Address node = ActorRefTable.parseAddress(peerAddress);
    // Clients have a new address at each start, so their entries must not accumulate.
    peerAt(node)
        .accept(
            connection,
            () ->
                peers.computeIfPresent(
                    node, (address, peer) -> peer.route().isUnused() ? null : peer));
  }

  /**
   * Sends a request to the replica of its partition on a node. If too many bytes are on their way
   * to that node, the sender gets a retriable error.
   *
   * @param address {@code host:port} of the node's actor system, which may be this one
   */
  public void sendRequest(String address, Ask request) {
    if (!send(parseAddress(address), request)) {
      request.replyTo().tell(notSentReplyTo(request));
    }
  }

  /**
   * Returns the error for a request that has not left this process, because its connection had no
   * room. A batch with acks=0 gets an error of its own, because its producer otherwise never sends
   * a batch twice.
   */
  public static Reply notSentReplyTo(Ask request) {
    boolean hasNoAcks = request.request() instanceof ProduceRequest it && it.acks() == Acks.NONE;
    return rejectionOf(request, hasNoAcks ? ErrorCode.OVERLOADED : ErrorCode.REQUEST_TIMED_OUT);
  }

  /**
   * Sends a message to a node's broker or quorum member. Returns false if too many bytes are on
   * their way to that node.
   *
   * @param address {@code host:port} of the node's actor system, which may be this one
   */
  public boolean tell(String address, Object message) {
    return send(parseAddress(address), message);
  }

  /** Sends a request to a node's broker, and returns its reply or fails with a timeout. */
  public <T> CompletionStage<T> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    Address node = parseAddress(address);
    List<ActorRef<T>> requester = new ArrayList<>(1);
    // The ask pattern only provides a temporary actor with a timeout.
    CompletionStage<T> reply =
        ForeignStages.detachInline(
            AskPattern.<Object, T>ask(
                system.ignoreRef(),
                replyTo -> {
                  requester.add(replyTo);
                  send(node, createRequest.apply(replyTo));
                  return replyTo;
                },
                timeout,
                system.scheduler()));
    reply.whenComplete((result, failure) -> requester.forEach(it -> inbox.forget(node, it)));
    return reply;
  }

  private boolean send(Address node, Object request) {
    if (node.equals(selfAddress)) {
      inbox.deliverLocally(request);
      return true;
    }
    if (shared == null) {
      return true;
    }
    inbox.expectReply(node, request);
    PeerDialer peer = peerAt(node);
    PeerOutbox.Result result =
        peer.outbox().sendOrQueue(codec.encode(null, request), System::nanoTime);
    if (result == PeerOutbox.Result.QUEUED) {
      peer.route().connectIfNeeded();
    }
    return hadRoom(node, result);
  }

  /**
   * Sends a replica's response. If too many bytes are on their way to the requester's node, the
   * requester gets a retriable error instead.
   */
  public void respond(Ask request, ReplicaResponse response) {
    if (!sendReply(request.replyTo(), new Reply(request.requestId(), response))) {
      sendReply(request.replyTo(), rejectionOf(request, ErrorCode.REQUEST_TIMED_OUT));
    }
  }

  /** Sends the reply of a broker or quorum member to an actor of this node or another one. */
  public <T extends ControlMessage> void reply(ActorRef<? super T> requester, T message) {
    sendReply(requester, message);
  }

  /** Never opens a connection. If that of the request has closed, the requester asks again. */
  private <T> boolean sendReply(ActorRef<? super T> requester, T message) {
    Address node = requester.path().address();
    if (node.hasLocalScope()) {
      requester.tell(message);
      return true;
    }
    PeerDialer peer = peers.get(node);
    return peer == null || hadRoom(node, peer.outbox().send(codec.encode(requester, message)));
  }

  private boolean hadRoom(Address node, PeerOutbox.Result result) {
    if (result != PeerOutbox.Result.NO_ROOM) {
      return true;
    }
    log.warn(
        () ->
            "%s is unreachable or reads too slowly, so messages with records are rejected and retried until it has caught up"
                .formatted(node));
    return false;
  }

  private static Reply rejectionOf(Ask request, ErrorCode error) {
    String reason = "too many bytes are on their way between the two sides of the connection";
    return new Reply(request.requestId(), request.request().errorResponse(error, reason));
  }

  /**
   * Keeps a registered node connected, and tells the observer whether its process accepts
   * connections. Returns the action that ends this.
   *
   * @param port the node's port according to its registration
   */
  public Runnable observe(String address, int port, PeerObserver observer) {
    Address node = parseAddress(address);
    if (node.equals(selfAddress)) {
      // This process has replaced the registered one.
      observer.handleRefused(/* hasExited= */ false);
      return () -> {};
    }
    NodeRoute route = peerAt(node).route();
    route.addObserver(observer, port);
    return () -> route.removeObserver(observer);
  }

  /** Returns whether a control connection to the node is open, whichever side has opened it. */
  public boolean isConnectedTo(String address) {
    PeerDialer peer = peers.get(parseAddress(address));
    return peer != null && peer.outbox().isConnected(ConnectionKind.CONTROL);
  }

  /**
   * Returns how often messages to or from the node may have been lost, because a connection has
   * closed or a test has blocked the link.
   */
  public long messageLossCount(String address) {
    PeerDialer peer = peers.get(parseAddress(address));
    return peer == null ? 0 : peer.outbox().messageLossCount();
  }

  /** Returns whether the node answers through Akka's remoting, but not on its port for nodes. */
  public boolean isPortBlocked(String address) {
    PeerDialer peer = peers.get(parseAddress(address));
    return peer != null && peer.route().isPortBlocked();
  }

  /** Returns the {@code host:port} of each port for which {@link #isPortBlocked} holds. */
  public List<String> blockedPorts() {
    return peers.entrySet().stream()
        .filter(it -> it.getValue().route().isPortBlocked())
        .map(it -> it.getKey().getHost().orElseThrow() + ":" + it.getValue().route().port())
        .sorted()
        .toList();
  }

  /** Returns the last known port of another node, or 0 if that node has not told its port. */
  public int portOf(String address) {
    PeerDialer peer = peers.get(parseAddress(address));
    return peer == null ? 0 : peer.route().port();
  }

  /** Returns the actor of this node's own broker, if the address is that of this actor system. */
  public Optional<ActorSelection> localBrokerAt(String address) {
    return parseAddress(address).equals(selfAddress)
        ? Optional.of(inbox.broker())
        : Optional.empty();
  }

  /**
   * Returns the array of a received message to the buffer pool. Nobody may use any part of the
   * array afterwards.
   */
  public void releaseFrame(byte[] frame) {
    framePool.release(frame);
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

  private PeerDialer peerAt(Address node) {
    PeerDialer cached = peers.get(node);
    if (cached != null) {
      return cached;
    }
    PeerResources threads =
        Objects.requireNonNull(shared, "only an actor system with remoting has peers");
    return peers.computeIfAbsent(node, it -> new PeerDialer(threads, it));
  }
}
