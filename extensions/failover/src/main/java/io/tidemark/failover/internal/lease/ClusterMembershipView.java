package io.tidemark.failover.internal.lease;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A snapshot of Akka Cluster's members and their reachability, as one node sees them. It is the
 * input for failover decisions, and contains no Akka types so that those decisions can be tested
 * without a cluster. Members are identified by the UID of their actor system.
 *
 * @param isSelfUp whether this node's member status is {@code Up}
 * @param unreachable which member cannot reach which other member, according to the failure
 *     detectors of all members, including this node
 * @param withoutFastFailover the membership status, by UID, of each member that runs without fast
 *     failover
 */
public record ClusterMembershipView(
    boolean isSelfUp,
    List<OtherMember> others,
    Set<Observation> unreachable,
    Map<Long, MembershipPhase> withoutFastFailover) {

  /** The status of a member without fast failover. Each step needs Akka's gossip to converge. */
  public enum MembershipPhase {
    /** Joining or weakly up. Some members may not know it yet. */
    JOINING,
    /** Up or leaving. All members know it. */
    UP,
    /** Exiting or down. Some members may already have seen its removal. */
    EXITING
  }

  /** The member with the uid {@code observer} gets no heartbeats from {@code subject}. */
  public record Observation(long observer, long subject) {}

  /** Returns the UIDs of the other members that meet the condition. */
  Set<Long> uidsWhere(Predicate<OtherMember> condition) {
    return others.stream().filter(condition).map(OtherMember::uid).collect(Collectors.toSet());
  }

  /** Returns whether some member cannot reach this node, or may not know it yet. */
  boolean isSuspected(long selfUid) {
    return !isSelfUp || unreachable.stream().anyMatch(it -> it.subject() == selfUid);
  }
}
