package io.tidemark.entities.internal.lease;

import io.tidemark.entities.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Chooses which of two nodes ends when the quorum reaches both, but they do not reach each other.
 * Until one ends, their messages to each other are lost, and no member can join or leave. Akka's
 * split-brain resolver ends both.
 */
final class PartialPartitionResolver {
  private PartialPartitionResolver() {}

  /**
   * The node with more broken links loses, because one end then repairs them all. Otherwise the
   * higher address loses. Both nodes choose the same; if not, the controller accepts only one.
   *
   * @param brokers by uid
   */
  static RegisteredBroker loser(
      RegisteredBroker one,
      RegisteredBroker other,
      ClusterMembershipView cluster,
      Map<Long, RegisteredBroker> brokers) {
    int order = Integer.compare(count(one, cluster, brokers), count(other, cluster, brokers));
    return (order != 0 ? order : one.address().compareTo(other.address())) > 0 ? one : other;
  }

  /** Links to nodes that are out of service say nothing about this one. */
  private static int count(
      RegisteredBroker broker, ClusterMembershipView cluster, Map<Long, RegisteredBroker> brokers) {
    long uid = broker.incarnation().getLeastSignificantBits();
    Set<Long> peers = new HashSet<>();
    for (Observation it : cluster.unreachable()) {
      if (it.observer() == uid || it.subject() == uid) {
        peers.add(it.observer() == uid ? it.subject() : it.observer());
      }
    }
    peers.removeIf(it -> !brokers.containsKey(it) || !brokers.get(it).mayHoldLease());
    return peers.size();
  }
}
