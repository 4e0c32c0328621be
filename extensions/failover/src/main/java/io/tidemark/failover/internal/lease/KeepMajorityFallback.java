package io.tidemark.failover.internal.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps sharded entities running when the controller quorum is unavailable but most members of the
 * Akka cluster are healthy.
 *
 * <p>Entities normally need a lease from the quorum, so losing two of three voters would pause them
 * even in a cluster of twenty nodes. In that case, this class applies the keep-majority strategy of
 * Akka's split-brain resolver. Like the resolver, it relies on both sides noticing a network
 * partition in time.
 *
 * <p>It measures time in <em>stable periods</em>, each of which is a few seconds longer than Akka's
 * failure detector needs to notice an unreachable member. The larger side resumes without a lease
 * after one period, and removes the unreachable members after three. The smaller side pauses its
 * entities as soon as it notices that it is outnumbered. After two periods it is
 * <em>overruled</em>: its entities may be about to move, so it resumes only when most of the former
 * members are reachable again and have not removed it.
 *
 * <p>If all members are voters, the larger side has the quorum, and nobody runs without a lease.
 * Times are monotonic nanoseconds.
 */
public final class KeepMajorityFallback {
  /** The longest process pause after which this node still trusts its view of the other members. */
  private static final long MAX_PROCESS_PAUSE_NANOS = SECONDS.toNanos(2);

  /**
   * The time within which the controller fences all the nodes that one network partition has
   * isolated.
   */
  private static final long FENCING_SPREAD_NANOS = MILLISECONDS.toNanos(600);

  private final long uid;
  private final String address;
  private final Supplier<List<String>> voters;
  private final long stablePeriodNanos;

  /**
   * The UIDs of the members that have certainly exited, because a new process has their address.
   */
  private final Set<Long> exitedMembers = new HashSet<>();

  /**
   * The UIDs of the members that the quorum considers dead or, while this node has no lease, that
   * are unreachable.
   */
  private Set<Long> missingMembers = Set.of();

  /** Whether some member is not a voter. Only then can the larger side lack the quorum. */
  private boolean hasNonVoters;

  private boolean runsWithoutLease;
  private boolean isOutnumbered;
  private boolean hasOlderMemberOnOwnSide;
  private long lastUpdateNanos;

  /** When a further member last went missing. */
  private long lastMemberLossNanos;

  /**
   * Since when the conditions for running without a lease have held, with the same members missing.
   */
  private long stableSinceNanos;

  private long outnumberedSinceNanos;

  /** When this node last had a valid lease, or -1 if it has never had one. */
  private long lastLeaseNanos = -1;

  private long firstLeaseNanos = Long.MAX_VALUE;

  /**
   * Until this time, this node does not take over from an unresponsive member, which may still be
   * running without a lease or be reconnecting.
   */
  private long noTakeoverUntilNanos;

  /** The other members when this node was overruled; empty while it is not. */
  private Set<Long> overruledBy = Set.of();

  private RemovalStatus removalStatus = RemovalStatus.PARTITIONED;
  private long removalStatusSinceNanos;

  /** What an overruled node can tell about whether the other side has removed it. */
  private enum RemovalStatus {
    /** The network has not healed yet, or this node is not overruled. */
    PARTITIONED,
    /**
     * Most former members are reachable, so they have not removed this node: a removal would have
     * quarantined it.
     */
    NOT_REMOVED,
    /**
     * The network has healed, but too few former members remain to tell whether they removed this
     * node.
     */
    UNKNOWN
  }

  /**
   * Creates the fallback for the node with the given actor system UID and address.
   *
   * @param voters returns the voters' addresses
   * @param stablePeriodNanos the stable period, which must exceed the time that Akka's failure
   *     detector needs
   */
  public KeepMajorityFallback(
      long uid, String address, Supplier<List<String>> voters, long stablePeriodNanos) {
    this.uid = uid;
    this.address = address;
    this.voters = voters;
    this.stablePeriodNanos = stablePeriodNanos;
  }

  long stablePeriodNanos() {
    return stablePeriodNanos;
  }

  /** Records that a member has exited, because a new process has registered with its address. */
  void markExited(long memberUid) {
    exitedMembers.add(memberUid);
  }

  /**
   * Determines which side of a network partition this node is on, and from that whether its
   * entities may run without a lease or must pause.
   *
   * @param isConsideredDead selects the members that the controller quorum considers dead
   */
  void update(
      ClusterMembershipView cluster,
      Predicate<OtherMember> isConsideredDead,
      boolean hasLease,
      long nowNanos) {
    Set<Long> previouslyMissing = missingMembers;
    // With a lease, rely only on the quorum, because a single node with broken links can mark many
    // healthy members as unreachable.
    missingMembers = cluster.uidsWhere(isConsideredDead.or(it -> !hasLease && !it.reachable()));
    if (!previouslyMissing.containsAll(missingMembers)) {
      lastMemberLossNanos = nowNanos;
    }
    exitedMembers.retainAll(cluster.uidsWhere(it -> true));
    List<String> voterAddresses = voters.get();
    hasNonVoters =
        !voterAddresses.contains(address)
            || !cluster.uidsWhere(it -> !voterAddresses.contains(it.address())).isEmpty();
    hasOlderMemberOnOwnSide =
        !cluster.uidsWhere(it -> it.older() && !missingMembers.contains(it.uid())).isEmpty();
    // Do not count joining members. The other side may not know them, so both sides could claim the
    // majority.
    int ownSideSize =
        1 + cluster.uidsWhere(it -> it.up() && !missingMembers.contains(it.uid())).size();
    long otherSideSize = missingMembers.stream().filter(it -> !exitedMembers.contains(it)).count();

    boolean isMajority = ownSideSize > missingMembers.size();
    boolean mayRun =
        hasNonVoters
            && !hasLease
            && lastLeaseNanos >= 0
            && !cluster.isSuspected(uid)
            && isMajority
            && nowNanos - lastUpdateNanos <= MAX_PROCESS_PAUSE_NANOS;
    if (!mayRun || !missingMembers.equals(previouslyMissing)) {
      stableSinceNanos = nowNanos;
    }
    runsWithoutLease =
        mayRun && (runsWithoutLease || nowNanos - stableSinceNanos >= stablePeriodNanos);

    if (!isOutnumbered) {
      outnumberedSinceNanos = nowNanos;
    }
    isOutnumbered =
        (hasNonVoters || hasLease) && 2 * otherSideSize > ownSideSize + missingMembers.size();
    if (overruledBy.isEmpty() && isOverruledAfter(nowNanos - outnumberedSinceNanos)) {
      overruledBy = cluster.uidsWhere(it -> true);
    }
    boolean hasNetworkHealed = isMajority || (hasLease && !isOutnumbered);
    updateRemovalStatus(cluster, hasNetworkHealed, nowNanos);

    long nanosWithoutLease = lastLeaseNanos < 0 ? 0 : nowNanos - lastLeaseNanos;
    if (isOutnumbered || !hasLease || nanosWithoutLease >= stablePeriodNanos / 2) {
      long delayNanos = isOutnumbered ? stablePeriodNanos : takeoverDelayNanos(nanosWithoutLease);
      noTakeoverUntilNanos = Math.max(noTakeoverUntilNanos, nowNanos + delayNanos);
    }
    if (hasLease) {
      lastLeaseNanos = nowNanos;
      firstLeaseNanos = Math.min(firstLeaseNanos, nowNanos);
    }
    lastUpdateNanos = nowNanos;
  }

  /**
   * Returns how long to delay takeovers after this node was without a lease for the given time.
   * After a longer outage, the other members need longer to reconnect.
   */
  private long takeoverDelayNanos(long nanosWithoutLease) {
    return Math.min(stablePeriodNanos, 2 * nanosWithoutLease);
  }

  /**
   * Determines whether the larger side may have removed this overruled node, and lets the node
   * resume once it is clear that it was not removed.
   */
  private void updateRemovalStatus(
      ClusterMembershipView cluster, boolean hasNetworkHealed, long nowNanos) {
    Set<Long> reachableFormerMembers = cluster.uidsWhere(it -> it.up() && it.reachable());
    reachableFormerMembers.retainAll(overruledBy);
    reachableFormerMembers.removeAll(missingMembers);
    RemovalStatus newStatus = RemovalStatus.PARTITIONED;
    if (!overruledBy.isEmpty() && hasNetworkHealed) {
      newStatus =
          isMajorityWithSelf(reachableFormerMembers.size(), overruledBy.size())
              ? RemovalStatus.NOT_REMOVED
              : RemovalStatus.UNKNOWN;
    }
    // A long process pause restarts the wait, because this node has observed nothing meanwhile.
    if (newStatus != removalStatus || nowNanos - lastUpdateNanos > MAX_PROCESS_PAUSE_NANOS) {
      removalStatusSinceNanos = nowNanos;
    }
    removalStatus = newStatus;
    // Wait a stable period before resuming, because a member can appear reachable before the news
    // arrives that it has removed this node.
    if (removalStatus == RemovalStatus.NOT_REMOVED
        && nowNanos - removalStatusSinceNanos >= stablePeriodNanos) {
      overruledBy = Set.of();
    }
  }

  /**
   * Returns whether this node has been outnumbered for two stable periods. That leaves one period
   * before the larger side may remove it.
   */
  private boolean isOverruledAfter(long outnumberedNanos) {
    return outnumberedNanos >= 2 * stablePeriodNanos;
  }

  /**
   * Returns whether this node and the reachable members together are a majority. Neither argument
   * counts this node.
   */
  private static boolean isMajorityWithSelf(int reachableCount, int totalCount) {
    return 2 * (1 + reachableCount) > 1 + totalCount;
  }

  /** Returns until when entities may run without a lease, or a negative value if they may not. */
  long runsWithoutLeaseUntilNanos() {
    return runsWithoutLease ? lastUpdateNanos + MAX_PROCESS_PAUSE_NANOS : -1;
  }

  /** Returns whether entities must wait even with a lease, because the other side may take them. */
  boolean mustPauseEntities() {
    return isOutnumbered || !overruledBy.isEmpty();
  }

  /**
   * Returns whether this node's entities may have moved, and it can restart without forming a
   * second cluster.
   */
  boolean mustRestart() {
    return removalStatus == RemovalStatus.UNKNOWN
        && lastUpdateNanos - removalStatusSinceNanos >= stablePeriodNanos;
  }

  /**
   * Returns whether to down a member without the quorum, because this node has been on the larger
   * side, and the member missing, for three stable periods.
   */
  boolean shouldDown(OtherMember member) {
    return runsWithoutLease
        && !mustPauseEntities()
        && missingMembers.contains(member.uid())
        && lastUpdateNanos - stableSinceNanos >= 3 * stablePeriodNanos;
  }

  /**
   * Returns whether it is too early to take over from a fenced member. It may still run without a
   * lease, or belong to a larger side. A new node cannot know, so it leaves this to older ones.
   */
  boolean mustDelayTakeover(OtherMember member) {
    boolean isNew = lastUpdateNanos - firstLeaseNanos < stablePeriodNanos;
    boolean isUnsure =
        hasNonVoters
            && ((isNew && hasOlderMemberOnOwnSide)
                || mayLoseMoreMembers(lastUpdateNanos - lastMemberLossNanos));
    boolean mayBeAlive = !exitedMembers.contains(member.uid());
    boolean isTooEarly = lastUpdateNanos < noTakeoverUntilNanos || isUnsure;
    return mustPauseEntities() || (mayBeAlive && isTooEarly);
  }

  /**
   * Returns whether this node may yet turn out to be on the smaller side of a network partition.
   */
  private static boolean mayLoseMoreMembers(long sinceLastLossNanos) {
    return sinceLastLossNanos < FENCING_SPREAD_NANOS;
  }
}
