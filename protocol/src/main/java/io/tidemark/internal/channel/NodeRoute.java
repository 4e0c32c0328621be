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

  /** By then, the sender of a waiting request has repeated it or given up. */
  static final long HOLD_NANOS = 10_000_000_000L;

  private static final long CONNECT_NANOS = 1_000_000_000;
  private static final long AWAIT_CONNECTION_NANOS = 400_000_000;

  /** The objects of a waiting request take this much memory, however small it is. */
  private static final int REQUEST_BYTES = 512;

  /** The surroundings of a route. No method blocks, or calls the route before it returns. */
  interface Network {
    /** Monotonic time in nanoseconds. */
    long now();

    /** The answer goes to {@link NodeRoute#located}. */
    void lookUp(NodeRoute route);

    /** An open connection goes to {@link NodeRoute#connected}. */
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
      // The queue of the actor system's transport is too short for thousands of waiting requests.
      // They wait only once, because the port may be unreachable.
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

  /** The node's process may have ended, so its ref is looked up again. */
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
