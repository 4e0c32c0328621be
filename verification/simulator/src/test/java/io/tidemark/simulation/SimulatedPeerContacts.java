package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.STARTING_BROKER_WAITS_FOR_ITS_PEERS;

import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.simulation.engine.InvariantViolation;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Probes the other nodes over the simulated network while a broker starts, and tells the broker
 * which of them have reached it. It also checks that the broker is not unfenced before that.
 */
final class SimulatedPeerContacts {
  private record Probe() {}

  private record ProbeResponse() {}

  private final SimulatedBroker broker;
  private final SimulatedNode node;
  private final Set<String> reachedBy = new HashSet<>();

  /**
   * The addresses of the peers that were in service in all metadata since this process registered,
   * or null until it has.
   */
  private Set<String> peersAlwaysInService;

  private boolean hasBeenUnfenced;

  SimulatedPeerContacts(SimulatedBroker broker) {
    this.broker = broker;
    this.node = broker.node();
  }

  /** Probes the nodes that have not responded yet. Call it on each tick. */
  void probe() {
    for (SimulatedNode peer : node.sim.nodes()) {
      if (!hasBeenUnfenced && peer != node && !reachedBy.contains(peer.address)) {
        node.sim.network.send(node.id, peer.id, new Probe(), () -> respond(peer));
      }
    }
  }

  private void respond(SimulatedNode peer) {
    String address = peer.address;
    if (peer.broker() != null) {
      node.sim.network.send(
          peer.id,
          node.id,
          new ProbeResponse(),
          () -> {
            reachedBy.add(address);
            broker.handle(new BrokerInput.PeerReached(address));
          });
    }
  }

  /** Checks the first metadata in which this process is unfenced. */
  void imageChanged(MetadataImage image) {
    RegisteredBroker self = image.brokers().get(node.id);
    long processUid = broker.core().incarnation().getLeastSignificantBits();
    if (hasBeenUnfenced || self == null || self.uid() != processUid) {
      return;
    }
    Set<String> inService = new TreeSet<>();
    image.brokers().values().stream()
        .filter(it -> it.isEligible() && it.id() != node.id)
        .forEach(it -> inService.add(it.address()));
    if (peersAlwaysInService != null) {
      inService.retainAll(peersAlwaysInService);
    }
    peersAlwaysInService = inService;
    hasBeenUnfenced = !self.fenced();
    if (hasBeenUnfenced && !reachedBy.containsAll(inService)) {
      throw new InvariantViolation(
          STARTING_BROKER_WAITS_FOR_ITS_PEERS,
          "%s was unfenced beside %s, although only %s had reached it"
              .formatted(node, inService, new TreeSet<>(reachedBy)));
    }
  }
}
