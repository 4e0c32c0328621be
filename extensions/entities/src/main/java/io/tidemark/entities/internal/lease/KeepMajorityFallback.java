package io.tidemark.entities.internal.lease;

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
  private static final long PAUSE_NANOS = SECONDS.toNanos(2);

  /** The time within which the controller fences all the nodes that one network partition has isolated. */
  private static final long FENCING_SPREAD_NANOS = MILLISECONDS.toNanos(600);

  private final long uid;
  private final String address;
  private final Supplier<List<String>> voters;
  private final long stableNanos;
  /** The UIDs of the members that have certainly exited, because a new process has their address. */
  private final Set<Long> dead = new HashSet<>();
  /** The UIDs of the members that the quorum considers dead or, while this node has no lease, that are unreachable. */
  private Set<Long> missing = Set.of();
  /** Whether some member is not a voter. Only then can the larger side lack the quorum. */
  private boolean enabled;
  private boolean runsWithoutLease;
  private boolean outnumbered;
  private boolean hasOlder;
  private long seenAt;
  /** When a further member last went missing. */
  private long missingSince;
  /** Since when the conditions for running without a lease have held, with the same members missing. */
  private long stableSince;
  private long outnumberedSince;
  /** When this node last had a valid lease, or -1 if it has never had one. */
  private long leasedAt = -1;
  private long firstLeasedAt = Long.MAX_VALUE;

  /**
   * Until this time, this node does not take over from an unresponsive member, which may still be
   * running without a lease or be reconnecting.
   */
  private long cautiousUntil;

  /** The other members when this node was overruled; empty while it is not. */
  private Set<Long> overruledBy = Set.of();

  private Outlook outlook = Outlook.CUT_OFF;
  private long outlookSince;

  /** What an overruled node can tell about whether the other side has removed it. */
  private enum Outlook {
    /** The network has not healed yet, or this node is not overruled. */
    CUT_OFF,
    /**
     * Most former members are reachable, so they have not removed this node: a removal would have
     * quarantined it.
     */
    KEPT,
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
   * @param stableNanos the stable period, which must exceed the time that Akka's failure detector
   *     needs
   */
  public KeepMajorityFallback(
      long uid, String address, Supplier<List<String>> voters, long stableNanos) {
    this.uid = uid;
    this.address = address;
    this.voters = voters;
    this.stableNanos = stableNanos;
  }

  long stableNanos() {
    return stableNanos;
  }

  /** Records that a member has exited, because a new process has registered with its address. */
  void replaced(long member) {
    dead.add(member);
  }

  /**
   * Determines which side of a network partition this node is on, and from that whether its entities may run without a lease or must pause.
   *
   * @param lost selects the members that the controller quorum considers dead
   */
  void timePassed(
      ClusterMembershipView cluster, Predicate<OtherMember> lost, boolean leased, long now) {
    Set<Long> before = missing;
    // With a lease, rely only on the quorum, because a single node with broken links can mark many
    // healthy members as unreachable.
    missing = cluster.uids(lost.or(it -> !leased && !it.reachable()));
    if (!before.containsAll(missing)) { missingSince = now; }
    dead.retainAll(cluster.uids(it -> true));
    List<String> voting = voters.get();
    enabled =
        !voting.contains(address) || !cluster.uids(it -> !voting.contains(it.address())).isEmpty();
    hasOlder = !cluster.uids(it -> it.older() && !missing.contains(it.uid())).isEmpty();
    // Do not count joining members. The other side may not know them, so both sides could claim the
    // majority.
    int ownSideSize = 1 + cluster.uids(it -> it.up() && !missing.contains(it.uid())).size();
    long silent = missing.stream().filter(it -> !dead.contains(it)).count();

    boolean isMajority = ownSideSize > missing.size();
    boolean mayRun =
        enabled
            && !leased
            && leasedAt >= 0
            && !cluster.suspects(uid)
            && isMajority
            && now - seenAt <= PAUSE_NANOS;
    if (!mayRun || !missing.equals(before)) { stableSince = now; }
    runsWithoutLease = mayRun && (runsWithoutLease || now - stableSince >= stableNanos);

    if (!outnumbered) { outnumberedSince = now; }
    outnumbered = (enabled || leased) && 2 * silent > ownSideSize + missing.size();
    if (overruledBy.isEmpty() && isOverruledAfter(now - outnumberedSince)) {
      overruledBy = cluster.uids(it -> true);
    }
    boolean hasNetworkHealed = isMajority || (leased && !outnumbered);
updateOutlook(cluster, hasNetworkHealed, now);

    long unleased = leasedAt < 0 ? 0 : now - leasedAt;
    if (outnumbered || !leased || unleased >= stableNanos / 2) {
      long delayNanos = outnumbered ? stableNanos : caution(unleased);
cautiousUntil = Math.max(cautiousUntil, now + delayNanos);
    }
    if (leased) {
      leasedAt = now;
      firstLeasedAt = Math.min(firstLeasedAt, now);
    }
    seenAt = now;
  }

  /**
   * Returns how long to delay takeovers after this node was without a lease for the given time.
   * After a longer outage, the other members need longer to reconnect.
   */
  private long caution(long unleasedNanos) {
    return Math.min(stableNanos, 2 * unleasedNanos);
  }

  /** Determines whether the larger side may have removed this overruled node, and lets the node resume once it is clear that it was not removed. */
  private void updateOutlook(ClusterMembershipView cluster, boolean hasNetworkHealed, long now) {
    Set<Long> answering = cluster.uids(it -> it.up() && it.reachable());
    answering.retainAll(overruledBy);
    answering.removeAll(missing);
    Outlook seen = Outlook.CUT_OFF;
    if (!overruledBy.isEmpty() && hasNetworkHealed) {
      seen = areMost(answering.size(), overruledBy.size()) ? Outlook.KEPT : Outlook.UNKNOWN;
    }
    // A long process pause restarts the wait, because this node has observed nothing meanwhile.
if (seen != outlook || now - seenAt > PAUSE_NANOS) { outlookSince = now; }
    outlook = seen;
    // Wait a stable period before resuming, because a member can appear reachable before the news
    // arrives that it has removed this node.
    if (outlook == Outlook.KEPT && now - outlookSince >= stableNanos) {
      overruledBy = Set.of();
    }
  }

  /**
   * Returns whether this node has been outnumbered for two stable periods. That leaves one period
   * before the larger side may remove it.
   */
  private boolean isOverruledAfter(long outnumberedNanos) {
    return outnumberedNanos >= 2 * stableNanos;
  }

  /** Returns whether this node and the reachable members together are a majority. Neither argument counts this node. */
  private static boolean areMost(int some, int all) {
    return 2 * (1 + some) > 1 + all;
  }

  /** Returns until when entities may run without a lease, or a negative value if they may not. */
  long runsUntil() {
    return runsWithoutLease ? seenAt + PAUSE_NANOS : -1;
  }

  /** Returns whether entities must wait even with a lease, because the other side may take them. */
  boolean blocks() {
    return outnumbered || !overruledBy.isEmpty();
  }

  /**
   * Returns whether this node's entities may have moved, and it can restart without forming a
   * second cluster.
   */
  boolean mustRestart() {
    return outlook == Outlook.UNKNOWN && seenAt - outlookSince >= stableNanos;
  }

  /** Returns whether to down a member without the quorum, because this node has been on the larger side, and the member missing, for three stable periods. */
  boolean removes(OtherMember member) {
    return runsWithoutLease
        && !blocks()
        && missing.contains(member.uid())
        && seenAt - stableSince >= 3 * stableNanos;
  }

  /**
   * Returns whether it is too early to take over from a fenced member. It may still run without a
   * lease, or belong to a larger side. A new node cannot know, so it leaves this to older ones.
   */
  boolean protects(OtherMember member) {
    boolean isNew = seenAt - firstLeasedAt < stableNanos;
    boolean isUnsure = enabled && ((isNew && hasOlder) || mayLoseMore(seenAt - missingSince));
    boolean mayBeAlive = !dead.contains(member.uid());
boolean isTooEarly = seenAt < cautiousUntil || isUnsure;
return blocks() || (mayBeAlive && isTooEarly);
  }

  /**
   * Returns whether this node may yet turn out to be on the smaller side of a network partition.
   */
  private static boolean mayLoseMore(long sinceLastLossNanos) {
    return sinceLastLossNanos < FENCING_SPREAD_NANOS;
  }
}
