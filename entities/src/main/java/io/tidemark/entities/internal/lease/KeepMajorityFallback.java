package io.tidemark.entities.internal.lease;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The rule for times without a controller quorum: the side with most members continues, as with
 * Akka's split-brain resolver. Like that one, it relies on each side noticing a cut in time. A pure
 * core; times are monotonic nanoseconds.
 *
 * <p>The larger side continues after one stable period, and removes the others after three. The
 * smaller side stops immediately. After two periods it is overruled: it continues only when most
 * members show that they have kept it. While all members are voters, the larger side has the
 * quorum, and nobody runs without a lease.
 */
public class KeepMajorityFallback {
  /** After a longer pause of this process, what it knows about the others is too old. */
  private static final long PAUSE_NANOS = 2_000_000_000L;

  /** The controller fences the nodes behind one cut within this time, by their last heartbeats. */
  private static final long SAME_CUT_NANOS = 600_000_000;

  private final long uid;
  private final String address;
  private final Supplier<List<String>> voters;
  private final long stableNanos;
  private final Set<Long> dead = new HashSet<>();
  private Set<Long> missing = Set.of();
  private boolean enabled;
  private boolean runs;
  private boolean outnumbered;
  private boolean hasOlder;
  private long seenAt;
  private long missingSince;
  private long stableSince;
  private long outnumberedSince;
  private long leasedAt = -1;
  private long firstLeasedAt = Long.MAX_VALUE;

  /** Until then, a silent member may still run without a lease, or be on its way back. */
  private long cautiousUntil;

  /** The other members when this node was overruled; empty while it is not. */
  private Set<Long> overruledBy = Set.of();

  private Outlook outlook = Outlook.CUT_OFF;
  private long outlookSince;

  /** What an overruled node sees. */
  private enum Outlook {
    CUT_OFF,
    /** Most former members answer. A member that had removed this node would quarantine it. */
    KEPT,
    /** The cut is over, but too few former members can say whether they have kept this node. */
    UNKNOWN
  }

  /**
   * @param voters returns the voters' addresses
   * @param stableNanos longer than Akka's failure detector takes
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

  /** Once this node is cut off, a refused connection may come from a firewall. */
  void processEnded(long member) {
    if (!blocks()) {
      dead.add(member);
    }
  }

  /** Another process has registered with that member's address. */
  protected void replaced(long member) {
    dead.add(member);
  }

  /**
   * @param lost the members that the quorum takes for dead
   */
  void timePassed(
      ClusterMembershipView cluster, Predicate<OtherMember> lost, boolean leased, long now) {
    Set<Long> before = missing;
    // One node with broken links can mark many as unreachable. A quorum knows better.
    missing = cluster.uids(lost.or(it -> !leased && !it.reachable()));
    missingSince = before.containsAll(missing) ? missingSince : now;
    dead.retainAll(cluster.uids(it -> true));
    List<String> voting = voters.get();
    enabled =
        !voting.contains(address) || !cluster.uids(it -> !voting.contains(it.address())).isEmpty();
    hasOlder = !cluster.uids(it -> it.older() && !missing.contains(it.uid())).isEmpty();
    // The other side may not know the members that are still joining.
    int own = 1 + cluster.uids(it -> it.up() && !missing.contains(it.uid())).size();
    long silent = missing.stream().filter(it -> !dead.contains(it)).count();

    boolean isMajority = own > missing.size();
    boolean mayRun =
        enabled
            && !leased
            && leasedAt >= 0
            && !cluster.suspects(uid)
            && isMajority
            && now - seenAt <= PAUSE_NANOS;
    stableSince = mayRun && missing.equals(before) ? stableSince : now;
    runs = mayRun && (runs || now - stableSince >= stableNanos);

    outnumberedSince = outnumbered ? outnumberedSince : now;
    outnumbered = (enabled || leased) && 2 * silent > own + missing.size();
    if (overruledBy.isEmpty() && isOverruledAfter(now - outnumberedSince)) {
      overruledBy = cluster.uids(it -> true);
    }
    lookOut(cluster, isMajority || leased && !outnumbered, now);

    long unleased = leasedAt < 0 ? 0 : now - leasedAt;
    if (outnumbered || !leased || unleased >= stableNanos / 2) {
      cautiousUntil =
          Math.max(cautiousUntil, now + (outnumbered ? stableNanos : caution(unleased)));
    }
    if (leased) {
      leasedAt = now;
      firstLeasedAt = Math.min(firstLeasedAt, now);
    }
    seenAt = now;
  }

  /**
   * How long to wait for silent members after this time without a lease. After a longer outage,
   * connections take longer to return.
   */
  protected long caution(long unleasedNanos) {
    return Math.min(stableNanos, 2 * unleasedNanos);
  }

  private void lookOut(ClusterMembershipView cluster, boolean isCutOver, long now) {
    Set<Long> answering = cluster.uids(it -> it.up() && it.reachable());
    answering.retainAll(overruledBy);
    answering.removeAll(missing);
    Outlook seen = Outlook.CUT_OFF;
    if (!overruledBy.isEmpty() && isCutOver) {
      seen = areMost(answering.size(), overruledBy.size()) ? Outlook.KEPT : Outlook.UNKNOWN;
    }
    outlookSince = seen == outlook && now - seenAt <= PAUSE_NANOS ? outlookSince : now;
    outlook = seen;
    // The news of a removal needs time, and a member can look reachable before it has sent any.
    if (outlook == Outlook.KEPT && now - outlookSince >= stableNanos) {
      overruledBy = Set.of();
    }
  }

  /** This is before the larger side can remove anybody. */
  protected boolean isOverruledAfter(long outnumberedNanos) {
    return outnumberedNanos >= 2 * stableNanos;
  }

  /** Both numbers are without this node. */
  protected boolean areMost(int some, int all) {
    return 2 * (1 + some) > 1 + all;
  }

  /** Until when entities may run without a lease; negative when they may not. */
  long runsUntil() {
    return runs ? seenAt + PAUSE_NANOS : -1;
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

  boolean removes(OtherMember member) {
    return runs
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
    boolean isUnsure = enabled && (isNew && hasOlder || mayLoseMore(seenAt - missingSince));
    return blocks() || !dead.contains(member.uid()) && (seenAt < cautiousUntil || isUnsure);
  }

  /** Whether this node may yet turn out to be on the smaller side of a cut. */
  protected boolean mayLoseMore(long sinceLastLossNanos) {
    return sinceLastLossNanos < SAME_CUT_NANOS;
  }
}
