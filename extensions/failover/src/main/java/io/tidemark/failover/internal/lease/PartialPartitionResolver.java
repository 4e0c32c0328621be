package io.tidemark.failover.internal.lease;

import io.tidemark.failover.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Chooses which of two nodes must shut down in a partial network partition, where both reach the
 * controller quorum but cannot reach each other.
 *
 * <p>Both nodes look healthy to the quorum, yet messages between their entities are lost, and no
 * member can join or leave the Akka cluster. Akka's split-brain resolver would down both nodes,
 * although removing one is enough.
 */
final class PartialPartitionResolver {
  /** A member of a large cluster watches only some others, but by default at least this many. */
  private static final int MIN_WATCHED_MEMBERS = 5;

  private PartialPartitionResolver() {}

  /**
   * Returns whether this node reaches none of several members that are in service. It cannot tell
   * then whether only its own remoting has failed, which the others resolve, or that of all nodes,
   * which removing a node does not resolve.
   */
  static boolean reachesNobody(
      long selfUid, ClusterMembershipView cluster, Map<Long, RegisteredBroker> brokers) {
    Set<Long> peers = cluster.uidsWhere(it -> isInService(it.uid(), brokers));
    long unreachable =
        peers.stream()
            .filter(it -> cluster.unreachable().contains(new Observation(selfUid, it)))
            .count();
    return unreachable > 1 && unreachable >= Math.min(peers.size(), MIN_WATCHED_MEMBERS);
  }

  /** Returns whether several members that are in service cannot reach this member. */
  static boolean isUnreachableForSeveral(
      OtherMember member, ClusterMembershipView cluster, Map<Long, RegisteredBroker> brokers) {
    return cluster.unreachable().stream()
            .filter(it -> it.subject() == member.uid() && isInService(it.observer(), brokers))
            .count()
        > 1;
  }

  private static boolean isInService(long uid, Map<Long, RegisteredBroker> brokers) {
    RegisteredBroker broker = brokers.get(uid);
    return broker != null && broker.mayHoldLease();
  }

  /**
   * Returns the node with more broken links, because removing it resolves all of them. In a tie,
   * the younger member loses. A link that breaks during a deployment is usually the new node's
   * fault, and the older member may run singletons. If the two nodes choose differently, the
   * controller accepts only one choice.
   *
   * @param other the registration of the node that this node cannot reach
   * @param member that other node as a member of the Akka cluster
   * @param brokers all registered brokers, by the UID of their actor system
   */
  static RegisteredBroker chooseNodeToDown(
      RegisteredBroker self,
      RegisteredBroker other,
      OtherMember member,
      ClusterMembershipView cluster,
      Map<Long, RegisteredBroker> brokers) {
    int ownBrokenLinks = countBrokenLinks(self, cluster, brokers);
    int otherBrokenLinks = countBrokenLinks(other, cluster, brokers);
    if (ownBrokenLinks != otherBrokenLinks) {
      return ownBrokenLinks > otherBrokenLinks ? self : other;
    }
    return member.older() ? self : other;
  }

  /**
   * Counts the peers that a broker cannot reach or that cannot reach it. Peers that are out of
   * service are ignored, because their failure is not this broker's fault.
   */
  private static int countBrokenLinks(
      RegisteredBroker broker, ClusterMembershipView cluster, Map<Long, RegisteredBroker> brokers) {
    long uid = broker.incarnation().getLeastSignificantBits();
    Set<Long> peers = new HashSet<>();
    for (Observation observation : cluster.unreachable()) {
      if (observation.observer() == uid || observation.subject() == uid) {
        peers.add(observation.observer() == uid ? observation.subject() : observation.observer());
      }
    }
    peers.removeIf(it -> !isInService(it, brokers));
    return peers.size();
  }
}
