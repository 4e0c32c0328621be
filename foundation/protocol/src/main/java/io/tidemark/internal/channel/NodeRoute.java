package io.tidemark.internal.channel;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.channel.socket.SocketWriteQueue;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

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
  static final long LOOKUP_NANOS = 200_000_000;

  /**
   * How long the result of a lookup is used. It expires because a restart changes the actor ref.
   */
  static final long REF_NANOS = 1_000_000_000;

  /**
   * How long a request stays queued before it is dropped. By then, its sender has retried or given
   * up.
   */
  static final long HOLD_NANOS = 10_000_000_000L;

  private static final long CONNECT_NANOS = 1_000_000_000;
  private static final long AWAIT_CONNECTION_NANOS = 400_000_000;

  /** The memory that is charged for each queued request in addition to its payload. */
  private static final int REQUEST_BYTES = 512;

  /**
   * Provides a route's clock, timer and I/O. No method may block, or call the route before it
   * returns.
   */
  interface Network {
    /** Monotonic time in nanoseconds. */
    long now();

    /**
     * Asks the node for its receiver and data port, and reports them to {@link NodeRoute#located}.
     */
    void lookUp(NodeRoute route);

    /** Starts to connect to the data port, and reports success to {@link NodeRoute#connected}. */
    void connect(int port);

    /** Calls {@link NodeRoute#timePassed} once, after {@link NodeRoute#LOOKUP_NANOS}. */
    void remind(NodeRoute route);
  }

  private record QueuedRequest(Ask ask, long since) {
    int bytes() {
      return REQUEST_BYTES + DataMessageCodec.tailOf(ask).remaining();
    }
  }

  private final Network network;
  private final Deque<QueuedRequest> queued = new ArrayDeque<>();
  private long queuedBytes;

  /** Sends a request, unless it does not fit into a frame. Null without a connection. */
  private volatile Predicate<Ask> connection;

  /** The other node's receiver. Null before the first lookup, and after a connection is lost. */
  private ActorRef<ReplicaMessage> replicas;

  private long locatedAt;
  private long lookupAt;
  private long connectAt;
  private boolean awaitsConnection;
  private boolean timerScheduled;

  NodeRoute(Network network) {
    this.network = network;
    this.lookupAt = network.now();
    this.connectAt = lookupAt;
  }

  /** Like any message, the request can be lost. */
  void ask(Ask ask) {
    Predicate<Ask> open = connection;
    if (open == null || !open.test(ask)) {
      sendOrQueue(ask);
    }
  }

  private synchronized void sendOrQueue(Ask ask) {
    long now = network.now();
    QueuedRequest request = new QueuedRequest(ask, now);
    if (!send(ask, connection, now)
        && queuedBytes + request.bytes() <= SocketWriteQueue.MAX_BYTES) {
      queued.add(request);
      queuedBytes += request.bytes();
      remind();
    }
    lookUp(now);
  }

  private boolean send(Ask ask, Predicate<Ask> open, long now) {
    if (open != null && open.test(ask)) {
      return true;
    }
    boolean hasRef = replicas != null && !awaitsConnection && now - locatedAt < REF_NANOS;
    if (hasRef) {
      replicas.tell(ask);
    }
    return hasRef;
  }

  /** Opens the connection before the first request needs it. */
  void prepare() {
    if (connection == null) {
      lookUp(network.now());
    }
  }

  private synchronized void lookUp(long now) {
    if (now - lookupAt >= 0) {
      lookupAt = now + LOOKUP_NANOS;
      network.lookUp(this);
    }
  }

  synchronized void located(ReplicaMessage.Located found) {
    long now = network.now();
    if (found.dataPort() > 0 && connection == null && now - connectAt >= 0) {
      connectAt = now + CONNECT_NANOS;
      // Let the queued requests wait for the connection, because thousands of them would overflow
      // the remoting queue. Wait only if the receiver is newly found, because the data port may be
      // unreachable.
      awaitsConnection = !found.replicas().equals(replicas);
      network.connect(found.dataPort());
      remind();
    }
    replicas = found.replicas();
    locatedAt = now;
    sendQueued(connection, now);
  }

  synchronized void connected(Predicate<Ask> open) {
    awaitsConnection = false;
    // Send the queued requests before publishing the connection, so that new ones cannot overtake.
    sendQueued(open, network.now());
    connection = open;
  }

  /** Forgets the connection and also the receiver's ref, because the node may have restarted. */
  synchronized void disconnected() {
    connection = null;
    replicas = null;
  }

  synchronized void timePassed() {
    long now = network.now();
    timerScheduled = false;
    while (!queued.isEmpty() && now - queued.peek().since() >= HOLD_NANOS) {
      queuedBytes -= queued.remove().bytes();
    }
    if (awaitsConnection && now - (connectAt - CONNECT_NANOS) >= AWAIT_CONNECTION_NANOS) {
      awaitsConnection = false;
      sendQueued(connection, now);
    }
    if (!queued.isEmpty()) {
      lookUp(now);
    }
    if (!queued.isEmpty() || awaitsConnection) {
      remind();
    }
  }

  private void sendQueued(Predicate<Ask> open, long now) {
    for (int left = queued.size(); left > 0; left--) {
      QueuedRequest request = queued.remove();
      if (send(request.ask(), open, now)) {
        queuedBytes -= request.bytes();
      } else {
        queued.add(request);
      }
    }
  }

  private void remind() {
    if (!timerScheduled) {
      timerScheduled = true;
      network.remind(this);
    }
  }
}
