package io.tidemark.entities.lease;

import io.tidemark.entities.lease.Membership.Observation;
import io.tidemark.metadata.Broker;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Chooses which of two nodes ends when the quorum reaches both, but they do not reach each other.
 * Until one ends, their messages to each other are lost, and no member can join or leave. Akka's
 * split-brain resolver ends both.
 */
final class BrokenLinks {
  private BrokenLinks() {}

  /**
   * The node with more broken links loses, because one end then repairs them all. Otherwise the
   * higher address loses. Both nodes choose the same; if not, the controller accepts only one.
   *
   * @param brokers by uid
   */
  static Broker loser(Broker one, Broker other, Membership cluster, Map<Long, Broker> brokers) {
    int order = Integer.compare(count(one, cluster, brokers), count(other, cluster, brokers));
    return (order != 0 ? order : one.address().compareTo(other.address())) > 0 ? one : other;
  }

  /** Links to nodes that are out of service say nothing about this one. */
  private static int count(Broker broker, Membership cluster, Map<Long, Broker> brokers) {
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
