package io.tidemark.failover.internal;

import static io.tidemark.failover.internal.EntityLeaseGate.hostPort;

import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.Reachability;
import io.tidemark.failover.internal.lease.ClusterMembershipView;
import io.tidemark.failover.internal.lease.ClusterMembershipView.MembershipPhase;
import io.tidemark.failover.internal.lease.OtherMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Copies Akka Cluster's current members and their reachability into a {@link
 * ClusterMembershipView}, so that the logic that decides on failovers does not depend on Akka and
 * can be tested without a cluster.
 */
record MembershipReader(Cluster cluster) {
  ClusterMembershipView read() {
    CurrentClusterState state = cluster.state();
    Map<Long, MembershipPhase> withoutFastFailover = new HashMap<>();
    for (Member member : state.getMembers()) {
      if (!member.hasRole(FailoverSettingsCheck.ROLE)) {
        withoutFastFailover.put(
            member.uniqueAddress().longUid(), toMembershipPhase(member.status()));
      }
    }
    boolean up = cluster.selfMember().status() == MemberStatus.up();
    return new ClusterMembershipView(
        up, otherMembers(state), unreachabilityObservations(), withoutFastFailover);
  }

  private static MembershipPhase toMembershipPhase(MemberStatus status) {
    if (status == MemberStatus.joining() || status == MemberStatus.weaklyUp()) {
      return MembershipPhase.JOINING;
    }
    return status == MemberStatus.exiting() || status == MemberStatus.down()
        ? MembershipPhase.EXITING
        : MembershipPhase.UP;
  }

  private List<OtherMember> otherMembers(CurrentClusterState state) {
    Set<Member> unreachable = state.getUnreachable();
    List<OtherMember> others = new ArrayList<>();
    for (Member member : state.getMembers()) {
      if (!member.uniqueAddress().equals(cluster.selfUniqueAddress())) {
        others.add(
            new OtherMember(
                hostPort(member.address()),
                member.uniqueAddress().longUid(),
                !unreachable.contains(member) && member.status() != MemberStatus.down(),
                member.status() == MemberStatus.up(),
                member.upNumber() < cluster.selfMember().upNumber()));
      }
    }
    return others;
  }

  /**
   * Returns which member cannot reach which other member, according to the failure detectors of all
   * members.
   */
  private Set<ClusterMembershipView.Observation> unreachabilityObservations() {
    Set<ClusterMembershipView.Observation> unreachable = new HashSet<>();
    for (Reachability.Record observation :
        CollectionConverters.asJava(cluster.readView().reachability().records())) {
      if (!observation.status().equals(Reachability.Reachable$.MODULE$)) {
        unreachable.add(
            new ClusterMembershipView.Observation(
                observation.observer().longUid(), observation.subject().longUid()));
      }
    }
    return unreachable;
  }
}
