package io.tidemark.cluster.internal.node;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.join.PeerContacts;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Probes a starting node's peers until each running one has reached the node once, and reports each
 * contact to the broker, which stays fenced until then. It also keeps the node unready until then,
 * which matters for a peer that came into service at the same moment as this node. Otherwise a
 * rolling update could stop the next node while a peer still sends to this node's previous IP
 * address. This class is thread-safe.
 *
 * <p>A peer counts as running unless the controller has fenced it or it is shutting down, so a peer
 * that has crashed or is paused delays the node by at most a session timeout. Once the check has
 * passed, it is over: a peer that starts later has to wait itself.
 */
final class PeerContactCheck {
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final NodeMetadataCache metadata;
  private final List<String> configuredVoters;
  private final PeerContacts contacts;
  private final CompletableFuture<Cancellable> timer = new CompletableFuture<>();
  private final Set<String> probedPeers = ConcurrentHashMap.newKeySet();
  private volatile boolean hasPassed;

  PeerContactCheck(ActorSystem<?> system, NodeMetadataCache metadata, List<String> voters) {
    this.system = system;
    this.metadata = metadata;
    this.configuredVoters = voters;
    this.contacts = PeerContacts.get(system);
  }

  /**
   * Contacts the peers periodically until the check has passed.
   *
   * @param onReached receives the {@code host:port} of each peer that has reached this node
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

  /**
   * Probes the peers once, and ends the check if all running peers are known and have responded.
   */
  private void check(Consumer<String> onReached, Runnable onPassed) {
    boolean isInService = metadata.isReady();
    List<String> peers = requiredPeers();
    for (String peer : peers) {
      if (probedPeers.add(peer)) {
        contacts.probe(List.of(peer)).thenRun(() -> onReached.accept(peer));
      }
    }
    if (contacts.probe(peers).isDone() && isInService) {
      hasPassed = true;
      timer.thenAccept(Cancellable::cancel);
      onPassed.run();
    }
  }

  /** Returns the {@code host:port} of each peer that has yet to reach this node. */
  List<String> silentPeers() {
    return hasPassed ? List.of() : contacts.silentAmong(requiredPeers());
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
