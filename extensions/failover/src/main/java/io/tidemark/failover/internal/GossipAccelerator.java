package io.tidemark.failover.internal;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.actor.ActorRef;
import akka.actor.ActorSelection;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.InternalClusterAction;
import akka.cluster.MemberStatus;

/**
 * Makes Akka Cluster gossip and run its leader actions every 100 ms while the membership is
 * changing. Entities move only after all members have learned that a member is down, and the leader
 * has removed it, which takes several seconds at Akka's intervals of 1 s. Shortening those
 * intervals in the settings would have the same effect, but would keep an idle node busy too.
 *
 * <p>It sends Akka's cluster daemon the same ticks as the daemon's own timers do, so it changes
 * when Akka acts, but not what Akka decides.
 */
final class GossipAccelerator {
  private static final long INTERVAL_NANOS = MILLISECONDS.toNanos(100);

  private final Cluster cluster;
  private final ActorSelection daemon;
  private long nextTickNanos;

  GossipAccelerator(Cluster cluster) {
    this.cluster = cluster;
    this.daemon = cluster.system().actorSelection("/system/cluster/core/daemon");
  }

  /**
   * Sends the ticks that are due, and returns whether the membership is changing. While it is, call
   * this method at least every 100 ms.
   */
  boolean accelerateIfChanging(long nowNanos) {
    CurrentClusterState state = cluster.state();
    boolean hasConverged = hasConverged(state);
    boolean isChanging =
        !hasConverged || state.members().exists(it -> it.status() != MemberStatus.up());
    if (isChanging && nowNanos >= nextTickNanos) {
      nextTickNanos = nowNanos + INTERVAL_NANOS;
      daemon.tell(InternalClusterAction.GossipTick$.MODULE$, ActorRef.noSender());
      // Akka counts leader actions without convergence to measure allow-weakly-up-members, so
      // additional ones would shorten that wait. A downed member shuts down in a leader action.
      if (hasConverged || cluster.selfMember().status() == MemberStatus.down()) {
        daemon.tell(InternalClusterAction.LeaderActionsTick$.MODULE$, ActorRef.noSender());
      }
    }
    return isChanging;
  }

  /**
   * Returns whether all members have seen the current state, except for those that are on their way
   * out, for which Akka's leader does not wait.
   */
  private static boolean hasConverged(CurrentClusterState state) {
    return state
        .members()
        .forall(
            member ->
                member.status() == MemberStatus.down()
                    || member.status() == MemberStatus.exiting()
                    || (state.seenBy().contains(member.address())
                        && !state.unreachable().contains(member)));
  }
}
