package io.tidemark.cluster.internal;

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
  private static final long RETRY_NANOS = 500_000_000;

  private static final long FIRST_RETRY_NANOS = 1_000_000;

  /**
   * The port to watch for one run of a broker's process, which {@code incarnation} identifies.
   *
   * @param node the address of the broker's actor system, which the handshake checks, because an
   *     outdated DNS answer can lead to another node. Empty for any
   */
  public record Peer(UUID incarnation, String host, int port, String node) {}

  private static final class Link {
    private final int broker;
    private final Peer peer;
    private InetSocketAddress address;
    private FramedConnection connection;
    private boolean wasConnected;
    private boolean hasCompletedHandshake;
    private boolean isResolving;
    private boolean isReported;
    private final Backoff pause = new Backoff(FIRST_RETRY_NANOS, RETRY_NANOS);

    Link(int broker, Peer peer) {
      this.broker = broker;
      this.peer = peer;
    }
  }

  private final ConnectionsExtension connections;
  private final Function<Peer, CompletionStage<InetSocketAddress>> resolver;
  private final PortListener listener;
  private final BiConsumer<Integer, UUID> died;

  /** Accessed only on the handshake thread of {@link ConnectionsExtension}. */
  private final Map<Integer, Link> links = new HashMap<>();

  private final Set<Integer> dead = ConcurrentHashMap.newKeySet();

  /**
   * @param resolver resolves a peer's host name on another thread, because DNS can be slow
   * @param died receives the broker ID and incarnation ID of a peer that has exited, and must not
   *     block
   */
  public PeerCrashDetector(
      ConnectionsExtension connections,
      Function<Peer, CompletionStage<InetSocketAddress>> resolver,
      BiConsumer<Integer, UUID> died) {
    this.resolver = resolver;
    this.connections = connections;
    this.died = died;
    this.listener = connections.listen(PortKind.LIVENESS);
    listener.accept((connection, node) -> connection.keepIdle());
  }

  public int port() {
    return listener.number();
  }

  /** The brokers whose port refuses connections, also those that this node has never reached. */
  public Set<Integer> dead() {
    return Set.copyOf(dead);
  }

  /** Replaces the brokers to watch. */
  public void watch(Map<Integer, Peer> peers) {
    Map<Integer, Peer> currentPeers = Map.copyOf(peers);
    connections.schedule(0, () -> replace(currentPeers));
  }

  private void replace(Map<Integer, Peer> peers) {
    for (Link link : List.copyOf(links.values())) {
      if (!link.peer.equals(peers.get(link.broker))) {
        links.remove(link.broker);
        dead.remove(link.broker);
        if (link.connection != null) {
          link.connection.close("the broker has shut down or registered again");
        }
      }
    }
    peers.forEach(
        (broker, peer) -> {
          Link link = new Link(broker, peer);
          if (links.putIfAbsent(broker, link) == null) {
            connect(link);
          }
        });
  }

  /**
   * Connects to a peer, resolving its host name only until a handshake has succeeded. A process
   * keeps its address, and slow DNS would delay the detection of a crash.
   */
  private void connect(Link link) {
    if (links.get(link.broker) != link) {
      return;
    }
    if (link.wasConnected) {
      if (!link.hasCompletedHandshake) {
        resolveInBackground(link);
      }
      connect(link, link.address);
    } else {
      resolver
          .apply(link.peer)
          .thenAccept(address -> connections.schedule(0, () -> connect(link, address)));
    }
  }

  /** A proxy or another node may have accepted the connection at the peer's former address. */
  private void resolveInBackground(Link link) {
    if (!link.isResolving) {
      link.isResolving = true;
      resolver
          .apply(link.peer)
          .thenAccept(address -> connections.schedule(0, () -> resolved(link, address)));
    }
  }

  private void resolved(Link link, InetSocketAddress address) {
    link.isResolving = false;
    if (!link.hasCompletedHandshake && !address.isUnresolved() && !address.equals(link.address)) {
      // Start afresh, so that nothing that happened at the former address counts as a crash.
      Link moved = new Link(link.broker, link.peer);
      if (links.replace(link.broker, link, moved)) {
        dead.remove(link.broker);
        link.connection.close("the broker has another IP address");
        connect(moved, address);
      }
    }
  }

  private void connect(Link link, InetSocketAddress address) {
    if (links.get(link.broker) != link) {
      return;
    }
    link.address = address;
    try {
      link.connection =
          connections.connect(
              new ConnectionTarget(PortKind.LIVENESS, address, link.peer.node()),
              opened -> {
                opened.keepIdle();
                link.hasCompletedHandshake = true;
                dead.remove(link.broker);
                // After a false alarm, a real crash must be reported again.
                link.isReported = false;
                link.pause.reset();
              });
      link.connection.closed().thenRun(() -> lost(link));
    } catch (IOException e) {
      // A local failure, such as running out of sockets, does not mean that the peer has crashed.
      connections.schedule(RETRY_NANOS, () -> connect(link));
    }
  }

  /**
   * Handles a closed or failed connection by reconnecting, which shows whether the peer has exited.
   * The first retries are quick, because an exiting process may close its listening port after its
   * connections.
   */
  private void lost(Link link) {
    link.wasConnected |= link.connection.wasConnected();
    boolean refused = link.connection.wasRefused();
    if (refused && links.get(link.broker) == link) {
      dead.add(link.broker);
    }
    // Report only a peer that was reachable before. Otherwise a firewall that rejects this port
    // would make a healthy node look crashed.
    if (refused && link.wasConnected && !link.isReported) {
      link.isReported = true;
      died.accept(link.broker, link.peer.incarnation());
    }
    connections.schedule(link.pause.last(), () -> connect(link));
    link.pause.next();
  }
}
