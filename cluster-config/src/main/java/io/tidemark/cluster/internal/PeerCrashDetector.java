package io.tidemark.cluster.internal;

import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.channel.PeerObserver;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Detects within milliseconds that another node's process has exited, so that failover need not
 * wait for the session timeout, after which the controller fences a node whose heartbeats have
 * stopped. This class is thread-safe.
 *
 * <p>It keeps a connection to each registered node open. When a process exits, its operating system
 * closes that connection and refuses the next one. A power failure or network partition gives no
 * such signal, and is left to the session timeout. A proxy that restarts in front of a running node
 * gives a false alarm, so a report only moves leaderships, and never ends a lease.
 */
public final class PeerCrashDetector {
  /**
   * One run of a broker's process, which {@code incarnation} identifies.
   *
   * @param address the {@code host:port} of its actor system
   * @param port its port for other nodes
   */
  public record Peer(UUID incarnation, String address, int port) {}

  private final class Watch implements PeerObserver {
    private final int brokerId;
    private final Peer peer;
    private Runnable cancel = () -> {};
    private volatile boolean isRefusing;
    private volatile boolean isCrashReported;

    Watch(int brokerId, Peer peer) {
      this.brokerId = brokerId;
      this.peer = peer;
    }

    @Override
    public void handleConnected() {
      isRefusing = false;
      // After a false alarm, a real crash must be reported again.
      isCrashReported = false;
    }

    @Override
    public void handleRefused(boolean hasExited) {
      isRefusing = true;
      if (hasExited && !isCrashReported) {
        isCrashReported = true;
        crashListener.accept(brokerId, peer.incarnation());
      }
    }
  }

  private final PeerConnections connections;
  private final BiConsumer<Integer, UUID> crashListener;
  private final Map<Integer, Watch> watchesByBrokerId = new ConcurrentHashMap<>();

  /**
   * Creates a detector that watches nobody yet.
   *
   * @param crashListener receives the broker ID and incarnation ID of a peer that has exited, and
   *     must not block
   */
  public PeerCrashDetector(PeerConnections connections, BiConsumer<Integer, UUID> crashListener) {
    this.connections = connections;
    this.crashListener = crashListener;
  }

  /**
   * Returns the IDs of the brokers whose ports refuse connections, including brokers that this node
   * has never reached.
   */
  public Set<Integer> deadBrokerIds() {
    return watchesByBrokerId.values().stream()
        .filter(it -> it.isRefusing)
        .map(it -> it.brokerId)
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Starts watching the given peers, which are keyed by broker ID, and stops watching all others.
   */
  public synchronized void watch(Map<Integer, Peer> peers) {
    for (Watch watch : List.copyOf(watchesByBrokerId.values())) {
      if (!watch.peer.equals(peers.get(watch.brokerId))) {
        watchesByBrokerId.remove(watch.brokerId);
        watch.cancel.run();
      }
    }
    peers.forEach(
        (brokerId, peer) -> {
          Watch watch = new Watch(brokerId, peer);
          if (watchesByBrokerId.putIfAbsent(brokerId, watch) == null) {
            watch.cancel = connections.observe(peer.address(), peer.port(), watch);
          }
        });
  }
}
