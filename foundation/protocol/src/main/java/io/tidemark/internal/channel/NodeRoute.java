package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.channel.socket.SendLimits;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how requests reach the replicas on one other node. This class is thread-safe.
 *
 * <p>Requests use the dedicated TCP connection to that node if it is open. Otherwise they go
 * through Akka's remoting to an actor on that node ({@link ReplicaRequestReceiver}). Both paths
 * begin with a lookup, which returns that actor's ref and the port for the TCP connection. Until
 * either path is available, requests wait in a bounded queue.
 *
 * <p>Invariant: lookups and connection attempts happen at a limited rate that does not depend on
 * the number of requests. A node that restarts is therefore not flooded with them, however many
 * partitions and senders are waiting for it.
 */
final class NodeRoute {
  /** The minimum time between two lookups. */
  static final long LOOKUP_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  /**
   * How long the result of a lookup is used. It expires because a restart changes the actor ref.
   */
  static final long RECEIVER_TTL_NANOS = SECONDS.toNanos(1);

  /**
   * How long a request stays queued before it is dropped. By then, its sender has retried or given
   * up.
   */
  static final long QUEUE_TIMEOUT_NANOS = SECONDS.toNanos(10);

  /** The minimum time between two connection attempts. */
  private static final long CONNECT_INTERVAL_NANOS = SECONDS.toNanos(1);

  /** How long queued requests wait for a new connection before they use Akka's remoting instead. */
  private static final long AWAIT_CONNECTION_NANOS = MILLISECONDS.toNanos(400);

  /** The memory that is charged for each queued request in addition to its payload. */
  private static final int REQUEST_OVERHEAD_BYTES = 512;

  /**
   * Provides a route's clock, timer and I/O. No method may block, or call the route before it
   * returns.
   */
  interface Network {
    /** Returns the monotonic time in nanoseconds. */
    long now();

    /**
     * Asks the node for its receiver and data port, and reports them to {@link
     * NodeRoute#handleLocated}.
     */
    void lookUp(NodeRoute route);

    /**
     * Starts to connect to the data port, and reports success to {@link NodeRoute#handleConnected}.
     */
    void connect(int port);

    /**
     * Calls {@link NodeRoute#handleTimePassed} once, after {@link NodeRoute#LOOKUP_INTERVAL_NANOS}.
     */
    void scheduleTick(NodeRoute route);
  }

  private record QueuedRequest(Ask message, long queuedAtNanos) {
    int bytes() {
      return REQUEST_OVERHEAD_BYTES + DataMessageCodec.tailOf(message).remaining();
    }
  }

  private final Network network;
  private final Deque<QueuedRequest> queued = new ArrayDeque<>();
  private long queuedBytes;

  /**
   * The open TCP connection, or null if there is none. Calling it sends a request, and returns
   * false if the request does not fit into a frame.
   */
  private volatile @Nullable Predicate<Ask> connection;

  /** The other node's receiver. Null before the first lookup, and after a connection is lost. */
  private @Nullable ActorRef<ReplicaMessage> receiver;

  private long locatedAtNanos;
  private long nextLookupNanos;
  private long nextConnectNanos;
  private boolean awaitsConnection;
  private boolean timerScheduled;

  NodeRoute(Network network) {
    this.network = network;
    this.nextLookupNanos = network.now();
    this.nextConnectNanos = nextLookupNanos;
  }

  /**
   * Sends a request to the node, or queues it until the node is found. Like any actor message, the
   * request can be lost.
   */
  void sendRequest(Ask message) {
    Predicate<Ask> openConnection = connection;
    if (openConnection == null || !openConnection.test(message)) {
      sendOrQueue(message);
    }
  }

  /**
   * Sends a request if possible, and otherwise queues it, or drops it if the queue is full. Also
   * starts a lookup if one is due.
   */
  private synchronized void sendOrQueue(Ask message) {
    long now = network.now();
    QueuedRequest request = new QueuedRequest(message, now);
    if (!trySend(message, connection, now)
        && queuedBytes + request.bytes() <= SendLimits.MAX_BYTES) {
      queued.add(request);
      queuedBytes += request.bytes();
      ensureTickScheduled();
    }
    lookUpIfDue(now);
  }

  /**
   * Sends a request over the TCP connection, or else through Akka's remoting. Returns false if
   * neither is possible now.
   */
  private boolean trySend(Ask message, @Nullable Predicate<Ask> openConnection, long now) {
    if (openConnection != null && openConnection.test(message)) {
      return true;
    }
    if (receiver == null || awaitsConnection || now - locatedAtNanos >= RECEIVER_TTL_NANOS) {
      return false;
    }
    receiver.tell(message);
    return true;
  }

  /** Opens the connection before the first request needs it. */
  void connectEagerly() {
    if (connection == null) {
      lookUpIfDue(network.now());
    }
  }

  private synchronized void lookUpIfDue(long now) {
    if (now - nextLookupNanos >= 0) {
      nextLookupNanos = now + LOOKUP_INTERVAL_NANOS;
      network.lookUp(this);
    }
  }

  /**
   * Handles the result of a lookup: connects to the node's data port if necessary, and sends the
   * queued requests that need not wait for that connection.
   */
  synchronized void handleLocated(ReplicaMessage.Located located) {
    long now = network.now();
    if (located.dataPort() > 0 && connection == null && now - nextConnectNanos >= 0) {
      nextConnectNanos = now + CONNECT_INTERVAL_NANOS;
      // Let the queued requests wait for the connection, because thousands of them would overflow
      // the remoting queue. Wait only if the receiver is newly found, because the data port may be
      // unreachable.
      awaitsConnection = !located.replicas().equals(receiver);
      network.connect(located.dataPort());
      ensureTickScheduled();
    }
    receiver = located.replicas();
    locatedAtNanos = now;
    sendQueued(connection, now);
  }

  /** Switches to a newly opened TCP connection, which first carries the queued requests. */
  synchronized void handleConnected(Predicate<Ask> openConnection) {
    awaitsConnection = false;
    // Send the queued requests before publishing the connection, so that new ones cannot overtake.
    sendQueued(openConnection, network.now());
    connection = openConnection;
  }

  /** Forgets the connection and also the receiver's ref, because the node may have restarted. */
  synchronized void handleDisconnected() {
    connection = null;
    receiver = null;
  }

  /**
   * Drops expired requests, stops waiting for an overdue connection, and repeats the lookup while
   * requests are queued.
   */
  synchronized void handleTimePassed() {
    long now = network.now();
    timerScheduled = false;
    while (!queued.isEmpty() && now - queued.peek().queuedAtNanos() >= QUEUE_TIMEOUT_NANOS) {
      queuedBytes -= queued.remove().bytes();
    }
    if (awaitsConnection
        && now - (nextConnectNanos - CONNECT_INTERVAL_NANOS) >= AWAIT_CONNECTION_NANOS) {
      awaitsConnection = false;
      sendQueued(connection, now);
    }
    if (!queued.isEmpty()) {
      lookUpIfDue(now);
    }
    if (!queued.isEmpty() || awaitsConnection) {
      ensureTickScheduled();
    }
  }

  private void sendQueued(@Nullable Predicate<Ask> openConnection, long now) {
    for (int remaining = queued.size(); remaining > 0; remaining--) {
      QueuedRequest request = queued.remove();
      if (trySend(request.message(), openConnection, now)) {
        queuedBytes -= request.bytes();
      } else {
        queued.add(request);
      }
    }
  }

  private void ensureTickScheduled() {
    if (!timerScheduled) {
      timerScheduled = true;
      network.scheduleTick(this);
    }
  }
}
