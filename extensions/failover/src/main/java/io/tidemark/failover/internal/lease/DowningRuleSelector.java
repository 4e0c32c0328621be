package io.tidemark.failover.internal.lease;

import io.tidemark.failover.internal.lease.ClusterMembershipView.MembershipPhase;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether a node leaves the downing of failed members to the controller quorum ({@code
 * QUORUM}) or to the application's split-brain resolver ({@code PROVIDER}), while a rolling
 * deployment adds or removes fast failover. Times are monotonic nanoseconds.
 *
 * <p>The quorum and the resolver can choose different sides of a network partition. If each side
 * followed the rule that favours it, both would run all entities. Members cannot switch at the same
 * instant, so they pass through {@link DowningRule#TRANSITION}, in which the resolver decides but
 * entities also need the quorum's lease. That rule is safe whichever of the two the other members
 * follow.
 *
 * <p>Invariant: no member follows {@code QUORUM} while another follows {@code PROVIDER}. This comes
 * from Akka's gossip convergence: a member without fast failover is up only after all members have
 * seen it join, and is removed only after all have seen it exit or be downed.
 */
final class DowningRuleSelector {
  private final long stableAfterNanos;
  private final MemberConditionTimer unreachableTimer = new MemberConditionTimer();
  private final Set<Long> removedByProvider = new HashSet<>();
  private Set<Long> lastUnreachable = Set.of();
  private DowningRule rule = DowningRule.QUORUM;

  /**
   * When a member last lacked fast failover or was unreachable. It is not updated while the quorum
   * decides.
   */
  private long lastUnstableNanos;

  /**
   * Creates a selector that begins with the rule {@code QUORUM}.
   *
   * @param stableAfterNanos the resolver's {@code stable-after}, which is also the removal margin
   */
  DowningRuleSelector(long stableAfterNanos) {
    this.stableAfterNanos = stableAfterNanos;
  }

  DowningRule rule() {
    return rule;
  }

  /**
   * Chooses the rule for the current membership, and records which members the downing provider has
   * removed.
   */
  void update(ClusterMembershipView cluster, long nowNanos) {
    if (rule == DowningRule.QUORUM && cluster.withoutFastFailover().isEmpty()) {
      return;
    }
    Set<Long> unreachableUids = cluster.uidsWhere(it -> !it.reachable());
    // Leave the provider in charge until it has dealt with all unreachable members and the removal
    // margin has passed.
    if (!cluster.withoutFastFailover().isEmpty() || !unreachableUids.isEmpty()) {
      lastUnstableNanos = nowNanos;
    }
    if (cluster.withoutFastFailover().containsValue(MembershipPhase.UP)) {
      rule = DowningRule.PROVIDER;
    } else if (nowNanos - lastUnstableNanos <= stableAfterNanos) {
      rule = DowningRule.TRANSITION;
    } else {
      rule = DowningRule.QUORUM;
    }
    unreachableTimer.update(rule == DowningRule.TRANSITION ? unreachableUids : Set.of(), nowNanos);
    // A node that was downed sees all members disappear, and must not count them as removed and
    // revoke their leases.
    if (cluster.isSelfUp()) {
      removedByProvider.addAll(lastUnreachable);
      removedByProvider.removeAll(cluster.uidsWhere(it -> true));
    }
    lastUnreachable =
        cluster.uidsWhere(
            it -> !it.reachable() && !cluster.withoutFastFailover().containsKey(it.uid()));
  }

  /**
   * Returns whether the provider will soon resolve a network partition during a transition. A node
   * without a lease must not wait for that, because the other side may follow the quorum.
   */
  boolean isProviderAboutToDecide(ClusterMembershipView cluster) {
    return cluster.others().stream()
        .anyMatch(it -> unreachableTimer.hasLasted(it, stableAfterNanos / 2));
  }

  /**
   * Returns the UIDs of the members that the provider has removed, and forgets those whose lease
   * needs no revocation.
   */
  Set<Long> removedByProvider(Predicate<Long> needsRevocation) {
    removedByProvider.removeIf(needsRevocation.negate());
    return Set.copyOf(removedByProvider);
  }
}
