package io.tidemark.cluster.internal.node;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Waits until a starting node has a connection to each running peer, and reports each one to the
 * broker, which stays fenced until then. It also keeps the node unready until then, which matters
 * for a peer that came into service at the same moment as this node. Otherwise a rolling update
 * could stop the next node while a peer cannot reach this one, for example because it has this
 * node's previous IP address. This class is thread-safe.
 *
 * <p>A peer counts as running unless the controller has fenced it or it is shutting down, so a peer
 * that has crashed or is paused delays the node by at most a session timeout. {@link AwaitedPeers}
 * limits the wait for a silent peer, which the status then names until it is connected or fenced.
 * Once the check has passed, a peer that starts later has to wait itself.
 */
final class PeerContactCheck {
  private static final Logger LOG = EscapingLogger.of(PeerContactCheck.class);
  private static final String SILENT_PEER_PROBLEM =
      "that node is in service, but does not answer through Akka's remoting, so the two nodes cannot"
          + " replicate from each other. Check that Akka's port is open in both directions, and"
          + " that no DNS cache has an old address";
  private static final Duration INTERVAL = Duration.ofMillis(50);

  private final ActorSystem<?> system;
  private final NodeMetadataCache metadata;
  private final List<String> configuredVoters;
  private final PeerConnections connections;
  private final CompletableFuture<Cancellable> timer = new CompletableFuture<>();
  private final AwaitedPeers awaitedPeers = new AwaitedPeers();

  /** The peers that are no longer awaited, because they were connected or stayed silent. */
  private final Set<String> settledPeers = ConcurrentHashMap.newKeySet();

  private final Set<String> silentPeers = ConcurrentHashMap.newKeySet();
  private volatile boolean hasPassed;

  PeerContactCheck(ActorSystem<?> system, NodeMetadataCache metadata, List<String> voters) {
    this.system = system;
    this.metadata = metadata;
    this.configuredVoters = voters;
    this.connections = PeerConnections.get(system);
  }

  /**
   * Looks at the connections periodically until the check has passed.
   *
   * @param onReached receives the {@code host:port} of each peer that is no longer awaited
   */
  void start(Consumer<String> onReached, Runnable onPassed) {
    FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(system);
    var dispatcher = DispatcherSelector.fromConfig("tidemark.control-dispatcher");
    timer.complete(
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                INTERVAL,
                failureMonitor.failNodeOnError(() -> check(onReached, onPassed)),
                system.dispatchers().lookup(dispatcher)));
  }

  /** Passes the check once all running peers are known, and none of them is awaited. */
  private void check(Consumer<String> onReached, Runnable onPassed) {
    boolean isInService = metadata.isReady();
    List<String> peers = requiredPeers();
    if (!hasPassed) {
      settle(peers, onReached);
      if (settledPeers.containsAll(peers) && isInService) {
        hasPassed = true;
        onPassed.run();
      }
    }
    reportSilentPeers(peers);
    if (hasPassed && silentPeers.isEmpty()) {
      timer.thenAccept(Cancellable::cancel);
    }
  }

  /** Ends the wait for the peers that are connected, or have been silent for too long. */
  private void settle(List<String> peers, Consumer<String> onReached) {
    for (String peer : peers) {
      if (connections.isConnectedTo(peer) && settledPeers.add(peer)) {
        onReached.accept(peer);
      }
    }
    // Before its registration, the node cannot know whether a silent peer runs.
    List<String> missing =
        metadata.isRegistered(metadata.image())
            ? peers.stream().filter(it -> !settledPeers.contains(it)).toList()
            : List.of();
    for (String peer :
        awaitedPeers.findOverdue(missing, connections::isPortBlocked, System.nanoTime())) {
      LOG.warn(
          "This node starts without a connection to the node at {} after {} s: {}",
          peer,
          NANOSECONDS.toSeconds(AwaitedPeers.MAX_WAIT_NANOS),
          SILENT_PEER_PROBLEM);
      silentPeers.add(peer);
      settledPeers.add(peer);
      onReached.accept(peer);
    }
  }

  private void reportSilentPeers(List<String> runningPeers) {
    for (String peer : List.copyOf(silentPeers)) {
      String task = "The first connection to the node at " + peer;
      if (runningPeers.contains(peer) && !connections.isConnectedTo(peer)) {
        BackgroundFailures.get(system).report(task, SILENT_PEER_PROBLEM);
      } else {
        BackgroundFailures.get(system).clear(task);
        silentPeers.remove(peer);
      }
    }
  }

  /**
   * Describes the wait for the peers that have yet to be connected, in words that complete "The
   * node waits for". Returns nothing once the check has passed.
   */
  Optional<String> describeWaitForPeers() {
    return hasPassed
        ? Optional.empty()
        : describeWaitFor(requiredPeers().stream().filter(it -> !settledPeers.contains(it)));
  }

  /**
   * Describes the wait for the voters to which this node has no connection now, if there are any.
   */
  Optional<String> describeWaitForVoters() {
    String self = NodeAddresses.hostPort(system.address());
    return describeWaitFor(
        metadata.voterAddressesOr(configuredVoters).stream()
            .filter(it -> !it.equals(self) && !connections.isConnectedTo(it)));
  }

  private Optional<String> describeWaitFor(Stream<String> peers) {
    List<String> missing = peers.distinct().sorted().toList();
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        ("a connection to its peers %s, whose ports for other nodes are %s. Check that they run, and"
                + " that Akka's port and tidemark.ports.data are open between the nodes. If this"
                + " node's IP address has changed, a DNS cache may still give them the old address")
            .formatted(missing, missing.stream().map(this::describePortOf).toList()));
  }

  private String describePortOf(String peer) {
    int port = connections.portOf(peer);
    return port == 0 ? "unknown" : peer.substring(0, peer.lastIndexOf(':') + 1) + port;
  }

  /**
   * Returns the {@code host:port} of each peer that must reach this node, whether or not it already
   * has.
   */
  private List<String> requiredPeers() {
    List<String> peers = new ArrayList<>();
    MetadataImage image = metadata.image();
    if (metadata.isRegistered(image)) {
      image.brokers().values().stream()
          .filter(RegisteredBroker::isEligible)
          .forEach(broker -> peers.add(broker.address()));
    } else {
      // The node waits for the voters anyway, and should be able to name those that are silent.
      peers.addAll(metadata.voterAddressesOr(configuredVoters));
    }
    peers.removeIf(NodeAddresses.hostPort(system.address())::equals);
    return peers;
  }
}
