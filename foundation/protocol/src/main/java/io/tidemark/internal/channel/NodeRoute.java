package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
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
  static final long LOOKUP_NANOS = MILLISECONDS.toNanos(200);

  /**
   * How long the result of a lookup is used. It expires because a restart changes the actor ref.
   */
  static final long REF_NANOS = SECONDS.toNanos(1);

  /**
   * How long a request stays queued before it is dropped. By then, its sender has retried or given
   * up.
   */
  static final long HOLD_NANOS = SECONDS.toNanos(10);

  /** The minimum time between two connection attempts. */
  private static final long CONNECT_NANOS = SECONDS.toNanos(1);
  /** How long queued requests wait for a new connection before they use Akka's remoting instead. */
  private static final long AWAIT_CONNECTION_NANOS = MILLISECONDS.toNanos(400);

  /** The memory that is charged for each queued request in addition to its payload. */
  private static final int REQUEST_BYTES = 512;

  /**
   * Provides a route's clock, timer and I/O. No method may block, or call the route before it
   * returns.
   */
  interface Network {
    /** Returns the monotonic time in nanoseconds. */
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

  /** The open TCP connection, or null if there is none. Calling it sends a request, and returns false if the request does not fit into a frame. */
  private volatile @Nullable Predicate<Ask> connection;

  /** The other node's receiver. Null before the first lookup, and after a connection is lost. */
  private @Nullable ActorRef<ReplicaMessage> replicas;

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

  /** Sends a request to the node, or queues it until the node is found. Like any actor message, the request can be lost. */
  void ask(Ask ask) {
    Predicate<Ask> open = connection;
    if (open == null || !open.test(ask)) {
      sendOrQueue(ask);
    }
  }

  /** Sends a request if possible, and otherwise queues it, or drops it if the queue is full. Also starts a lookup if one is due. */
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

  /** Sends a request over the TCP connection, or else through Akka's remoting. Returns false if neither is possible now. */
  private boolean send(Ask ask, @Nullable Predicate<Ask> open, long now) {
    if (open != null && open.test(ask)) {
      return true;
    }
    if (replicas == null || awaitsConnection || now - locatedAt >= REF_NANOS) { return false; }
replicas.tell(ask);
return true;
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

  /** Handles the result of a lookup: connects to the node's data port if necessary, and sends the queued requests that need not wait for that connection. */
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

  /** Switches to a newly opened TCP connection, which first carries the queued requests. */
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

  /** Drops expired requests, stops waiting for an overdue connection, and repeats the lookup while requests are queued. */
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

  private void sendQueued(@Nullable Predicate<Ask> open, long now) {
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
