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
 * The way to all replicas of one other node. Requests use the data connection. Without one, they go
 * through the actor system's transport, to the actor that a look-up has named. Without both, they
 * wait in order. Thread-safe.
 *
 * <p>Invariant: the number of look-ups and of attempts to connect depends only on time. It does not
 * depend on the number of requests, senders or partitions.
 */
final class NodeRoute {
  /** The least time between two look-ups. */
  static final long LOOK_UP_NANOS = 200_000_000;

  /** A ref is used for this long after a look-up. A node that has restarted has another one. */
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

    /** Calls {@link NodeRoute#timePassed} once, after {@link NodeRoute#LOOK_UP_NANOS}. */
    void remind(NodeRoute route);
  }

  private record QueuedRequest(Ask ask, long since) {
    int bytes() {
      return REQUEST_BYTES + DataMessageCodec.tailOf(ask).remaining();
    }
  }

  private final Network network;
  private final Deque<QueuedRequest> held = new ArrayDeque<>();
  private long heldBytes;

  /** Sends a request, unless it does not fit into a frame. Null without a connection. */
  private volatile Predicate<Ask> connection;

  /** Null before the first look-up, and after the loss of a connection. */
  private ActorRef<ReplicaMessage> replicas;

  private long locatedAt;
  private long lookUpAt;
  private long connectAt;
  private boolean awaitsConnection;
  private boolean reminded;

  NodeRoute(Network network) {
    this.network = network;
    this.lookUpAt = network.now();
    this.connectAt = lookUpAt;
  }

  /** Like any message, the request can be lost. */
  void ask(Ask ask) {
    Predicate<Ask> open = connection;
    if (open == null || !open.test(ask)) {
      sendOrHold(ask);
    }
  }

  private synchronized void sendOrHold(Ask ask) {
    long now = network.now();
    QueuedRequest request = new QueuedRequest(ask, now);
    if (!send(ask, connection, now) && heldBytes + request.bytes() <= SocketWriteQueue.MAX_BYTES) {
      held.add(request);
      heldBytes += request.bytes();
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
    if (now - lookUpAt >= 0) {
      lookUpAt = now + LOOK_UP_NANOS;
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
    sendHeld(connection, now);
  }

  synchronized void connected(Predicate<Ask> open) {
    awaitsConnection = false;
    // First, so that no new request overtakes them.
    sendHeld(open, network.now());
    connection = open;
  }

  /** The node's process may have ended, so its ref is looked up again. */
  synchronized void disconnected() {
    connection = null;
    replicas = null;
  }

  synchronized void timePassed() {
    long now = network.now();
    reminded = false;
    while (!held.isEmpty() && now - held.peek().since() >= HOLD_NANOS) {
      heldBytes -= held.remove().bytes();
    }
    if (awaitsConnection && now - (connectAt - CONNECT_NANOS) >= AWAIT_CONNECTION_NANOS) {
      awaitsConnection = false;
      sendHeld(connection, now);
    }
    if (!held.isEmpty()) {
      lookUp(now);
    }
    if (!held.isEmpty() || awaitsConnection) {
      remind();
    }
  }

  private void sendHeld(Predicate<Ask> open, long now) {
    for (int left = held.size(); left > 0; left--) {
      QueuedRequest request = held.remove();
      if (send(request.ask(), open, now)) {
        heldBytes -= request.bytes();
      } else {
        held.add(request);
      }
    }
  }

  private void remind() {
    if (!reminded) {
      reminded = true;
      network.remind(this);
    }
  }
}
