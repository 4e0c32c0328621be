package io.tidemark.cluster.internal.node;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.join.PeerContacts;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a starting node unready until each running peer has reached it once. Otherwise a rolling
 * update could stop the next node while a peer still sends to this node's previous IP address. This
 * class is thread-safe.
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
  private volatile boolean hasPassed;

  PeerContactCheck(ActorSystem<?> system, NodeMetadataCache metadata, List<String> voters) {
    this.system = system;
    this.metadata = metadata;
    this.configuredVoters = voters;
    this.contacts = PeerContacts.get(system);
  }

  /** Contacts the peers periodically until the check has passed, and then runs the callback. */
  void start(Runnable onPassed) {
    FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(system);
    var dispatcher = DispatcherSelector.fromConfig("tidemark.control-dispatcher");
    timer.complete(
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                INTERVAL,
                failureMonitor.failNodeOnError(() -> check(onPassed)),
                system.dispatchers().lookup(dispatcher)));
  }

  /**
   * Probes the peers once, and ends the check if all running peers are known and have responded.
   */
  private void check(Runnable onPassed) {
    boolean knowsAllPeers = metadata.isReady() && hasJoined();
    if (contacts.probe(requiredPeers()).isDone() && knowsAllPeers) {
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
    if (metadata.isReady()) {
      metadata.image().brokers().values().stream()
          .filter(RegisteredBroker::isEligible)
          .forEach(broker -> peers.add(broker.address()));
    } else {
      // The node waits for the voters anyway, and should be able to name those that are silent.
      peers.addAll(metadata.voterAddressesOr(configuredVoters));
    }
    if (!hasJoined()) {
      peers.addAll(contacts.requiredToJoin());
    }
    peers.removeIf(NodeAddresses.hostPort(system.address())::equals);
    return peers;
  }

  private boolean hasJoined() {
    return !Cluster.get(system).selfMember().status().equals(MemberStatus.removed());
  }
}
