package io.tidemark.cluster.internal;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.channel.ConnectionsExtension;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.retry.Backoff;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Detects within milliseconds that another node's process has exited, so that failover need not
 * wait for the session timeout, after which the controller fences a node whose heartbeats have
 * stopped.
 *
 * <p>It keeps an idle TCP connection to a port that each peer keeps open for this purpose. When a
 * process exits, its operating system closes that connection and refuses the next one. A power
 * failure or network partition gives no such signal, and is left to the session timeout. A proxy
 * that restarts in front of a running node gives a false alarm, so a report only moves leaderships,
 * and never ends a lease.
 */
public final class PeerCrashDetector {
  /** The maximum backoff between attempts to connect to a peer. */
  private static final long MAX_BACKOFF_NANOS = MILLISECONDS.toNanos(500);

  private static final long MIN_BACKOFF_NANOS = MILLISECONDS.toNanos(1);

  /**
   * The port to watch for one run of a broker's process, which {@code incarnation} identifies.
   *
   * @param systemAddress the address of the broker's actor system, which the handshake checks,
   *     because an outdated DNS answer can lead to another node. An empty string accepts any node
   */
  public record Peer(UUID incarnation, String host, int port, String systemAddress) {}

  /** The state of the connection to one peer, across reconnections. */
  private static final class Link {
    private final int brokerId;
    private final Peer peer;
    private @Nullable FramedConnection connection;

    /** The address at which an earlier connection was accepted, or null if none has been. */
    private @Nullable InetSocketAddress reachedAddress;

    private boolean hasCompletedHandshake;
    private boolean isResolving;
    private boolean isCrashReported;
    private final Backoff backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);

    Link(int brokerId, Peer peer) {
      this.brokerId = brokerId;
      this.peer = peer;
    }

    void closeConnection(String reason) {
      if (connection != null) {
        connection.close(reason);
      }
    }
  }

  private final ConnectionsExtension connections;
  private final Function<Peer, CompletionStage<InetSocketAddress>> resolver;
  private final PortListener listener;
  private final BiConsumer<Integer, UUID> crashListener;

  /**
   * The links to the watched peers, by broker ID. Only the handshake thread of {@link
   * ConnectionsExtension} accesses them.
   */
  private final Map<Integer, Link> links = new HashMap<>();

  private final Set<Integer> deadBrokerIds = ConcurrentHashMap.newKeySet();
  private final Set<Link> connectedLinks = ConcurrentHashMap.newKeySet();

  /**
   * Creates a detector, and opens the port on which the peers watch this node.
   *
   * @param resolver resolves a peer's host name on another thread, because DNS can be slow
   * @param crashListener receives the broker ID and incarnation ID of a peer that has exited, and
   *     must not block
   */
  public PeerCrashDetector(
      ConnectionsExtension connections,
      Function<Peer, CompletionStage<InetSocketAddress>> resolver,
      BiConsumer<Integer, UUID> crashListener) {
    this.resolver = resolver;
    this.connections = connections;
    this.crashListener = crashListener;
    this.listener = connections.listen(PortKind.LIVENESS);
    listener.startAccepting((connection, node) -> connection.keepIdle());
  }

  /** Returns the port on which the peers watch this node. */
  public int port() {
    return listener.localPort();
  }

  /**
   * Returns the IDs of the brokers whose ports refuse connections, including brokers that this node
   * has never reached.
   */
  public Set<Integer> deadBrokerIds() {
    return Set.copyOf(deadBrokerIds);
  }

  /** Returns whether the broker's process has shown in the last few seconds that it is running. */
  public boolean isAlive(int brokerId) {
    return connectedLinks.stream().anyMatch(link -> link.brokerId == brokerId);
  }

  /**
   * Starts watching the given peers, which are keyed by broker ID, and stops watching all others.
   */
  public void watch(Map<Integer, Peer> peers) {
    Map<Integer, Peer> currentPeers = Map.copyOf(peers);
    connections.schedule(0, () -> updateLinks(currentPeers));
  }

  /** Closes the links to peers that have disappeared or restarted, and connects to new peers. */
  private void updateLinks(Map<Integer, Peer> peers) {
    for (Link link : List.copyOf(links.values())) {
      if (!link.peer.equals(peers.get(link.brokerId))) {
        links.remove(link.brokerId);
        deadBrokerIds.remove(link.brokerId);
        link.closeConnection("the broker has shut down or registered again");
      }
    }
    peers.forEach(
        (brokerId, peer) -> {
          Link link = new Link(brokerId, peer);
          if (links.putIfAbsent(brokerId, link) == null) {
            connect(link);
          }
        });
  }

  /**
   * Connects to a peer, resolving its host name only until a handshake has succeeded. A process
   * keeps its address, and slow DNS would delay the detection of a crash.
   */
  private void connect(Link link) {
    if (links.get(link.brokerId) != link) {
      return;
    }
    InetSocketAddress reachedAddress = link.reachedAddress;
    if (reachedAddress != null) {
      if (!link.hasCompletedHandshake) {
        resolveInBackground(link);
      }
      connect(link, reachedAddress);
    } else {
      resolver
          .apply(link.peer)
          .thenAccept(address -> connections.schedule(0, () -> connect(link, address)));
    }
  }

  /**
   * Resolves the peer's host name again, without delaying the next connection attempt. The peer may
   * have moved, in which case a proxy or another node accepted the earlier connection.
   */
  private void resolveInBackground(Link link) {
    if (!link.isResolving) {
      link.isResolving = true;
      resolver
          .apply(link.peer)
          .thenAccept(
              address -> connections.schedule(0, () -> handleResolvedAddress(link, address)));
    }
  }

  /**
   * Reconnects to the resolved address if it has changed and no handshake has succeeded at the old
   * address.
   */
  private void handleResolvedAddress(Link link, InetSocketAddress address) {
    link.isResolving = false;
    if (!link.hasCompletedHandshake
        && !address.isUnresolved()
        && !address.equals(link.reachedAddress)) {
      // Start afresh, so that nothing that happened at the former address counts as a crash.
      Link moved = new Link(link.brokerId, link.peer);
      if (links.replace(link.brokerId, link, moved)) {
        deadBrokerIds.remove(link.brokerId);
        link.closeConnection("the broker has another IP address");
        connect(moved, address);
      }
    }
  }

  private void connect(Link link, InetSocketAddress address) {
    if (links.get(link.brokerId) != link) {
      return;
    }
    try {
      FramedConnection connection =
          connections.connect(
              new ConnectionTarget(PortKind.LIVENESS, address, link.peer.systemAddress()),
              opened -> {
                opened.keepIdle();
                link.hasCompletedHandshake = true;
                connectedLinks.add(link);
                deadBrokerIds.remove(link.brokerId);
                // After a false alarm, a real crash must be reported again.
                link.isCrashReported = false;
                link.backoff.reset();
              });
      link.connection = connection;
      connection.closed().thenRun(() -> handleDisconnect(link, connection, address));
    } catch (IOException e) {
      // A local failure, such as running out of sockets, does not mean that the peer has crashed.
      connections.schedule(MAX_BACKOFF_NANOS, () -> connect(link));
    }
  }

  /**
   * Handles a closed or failed connection by reconnecting, which shows whether the peer has exited.
   * The first retries are quick, because an exiting process may close its listening port after its
   * connections.
   */
  private void handleDisconnect(Link link, FramedConnection connection, InetSocketAddress address) {
    connectedLinks.remove(link);
    if (connection.wasConnected()) {
      link.reachedAddress = address;
    }
    boolean refused = connection.wasRefused();
    if (refused && links.get(link.brokerId) == link) {
      deadBrokerIds.add(link.brokerId);
    }
    // Report only a peer that was reachable before. Otherwise a firewall that rejects this port
    // would make a healthy node look crashed.
    if (refused && link.reachedAddress != null && !link.isCrashReported) {
      link.isCrashReported = true;
      crashListener.accept(link.brokerId, link.peer.incarnation());
    }
    connections.schedule(link.backoff.lastDelay(), () -> connect(link));
    link.backoff.nextDelay();
  }
}
