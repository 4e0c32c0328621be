package io.tidemark.internal.channel.artery;

import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;

/** Tells which members of the Akka cluster this actor system can reach through Akka's remoting. */
public final class ReachableMembers {
  private ReachableMembers() {}

  /** Returns whether the address is that of another cluster member, which this node can reach. */
  public static boolean contains(ActorSystem<?> system, Address node) {
    if (node.hasLocalScope()) {
      return false;
    }
    Cluster cluster = Cluster.get(system);
    // Prefer the local failure detector, because gossip also marks a node as unreachable when only
    // its link to a third node is broken.
    if (cluster.failureDetector().isMonitoring(node)) {
      return cluster.failureDetector().isAvailable(node);
    }
    CurrentClusterState gossip = cluster.state();
    return gossip.members().exists(it -> it.address().equals(node))
        && !gossip.unreachable().exists(it -> it.address().equals(node));
  }
}
