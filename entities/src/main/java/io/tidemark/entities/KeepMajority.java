package io.tidemark.entities;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The rule for times without a controller quorum: the side with most members continues, as with
 * Akka's split-brain resolver. Like that one, it relies on each side noticing a cut in time. A pure
 * core; times are monotonic nanoseconds.
 *
 * <p>The larger side continues after one stable period, and removes the others after three. The
 * smaller side stops immediately, and for good after two. The rule is off while all members are
 * voters, because the larger side then has the quorum.
 */
final class KeepMajority {
  /** After a longer pause of this process, what it knows about the others is too old. */
  private static final long PAUSE_NANOS = 2_000_000_000L;

  private final String self;
  private List<String> voters;
  private final long stableNanos;
  private final Set<Long> dead = new HashSet<>();
  private Set<Long> missing = Set.of();
  private boolean enabled;
  private boolean suspected;
  private boolean isMajority;
  private boolean runs;
  private boolean outnumbered;
  private boolean overruled;
  private boolean hasOlder;
  private long seenAt;
  private long stableSince;
  private long outnumberedSince;
  private long leasedAt = -1;
  private long firstLeasedAt = Long.MAX_VALUE;

  /** Until then, a silent member may still run without a lease. */
  private long cautiousUntil;

  /**
   * @param stableNanos longer than Akka's failure detector takes
   */
  KeepMajority(String self, List<String> voters, long stableNanos) {
    this.self = self;
    this.voters = voters;
    this.stableNanos = stableNanos;
  }

  /** The addresses of the voters that the quorum has recorded. */
  void votersChanged(List<String> recorded) {
    voters = recorded;
  }

  /** Once this node is cut off, a refused connection may come from a firewall. */
  void processEnded(long uid) {
    if (!blocks()) {
      dead.add(uid);
    }
  }

  /** Sets whether some member cannot reach this node, or may not know it yet. */
  void suspected(boolean byAnother) {
    suspected = byAnother;
  }

  void timePassed(
      Collection<OtherMember> others, Predicate<OtherMember> fenced, boolean leased, long now) {
    Set<Long> before = missing;
    // One node with broken links can mark many as unreachable. A quorum knows better.
    missing = uids(others, fenced.or(it -> !leased && !it.reachable()));
    dead.retainAll(uids(others, it -> true));
    enabled =
        !voters.contains(self) || others.stream().anyMatch(it -> !voters.contains(it.address()));
    hasOlder = others.stream().anyMatch(it -> it.older() && !missing.contains(it.uid()));
    // The other side may not know the members that are still joining.
    int own = 1 + uids(others, it -> it.up() && !missing.contains(it.uid())).size();
    long silent = missing.stream().filter(it -> !dead.contains(it)).count();

    isMajority = own > missing.size();
    boolean mayRun =
        enabled
            && !leased
            && leasedAt >= 0
            && !suspected
            && isMajority
            && now - seenAt <= PAUSE_NANOS;
    stableSince = mayRun && missing.equals(before) ? stableSince : now;
    runs = mayRun && (runs || now - stableSince >= stableNanos);

    outnumberedSince = outnumbered ? outnumberedSince : now;
    outnumbered = (enabled || leased) && 2 * silent > own + missing.size();
    overruled |= now - outnumberedSince >= 2 * stableNanos;

    if (outnumbered || leasedAt >= 0 && now - leasedAt >= stableNanos / 2) {
      cautiousUntil = now + stableNanos;
    }
    if (leased) {
      leasedAt = now;
      firstLeasedAt = Math.min(firstLeasedAt, now);
    }
    seenAt = now;
  }

  private static Set<Long> uids(Collection<OtherMember> members, Predicate<OtherMember> which) {
    return members.stream().filter(which).map(OtherMember::uid).collect(Collectors.toSet());
  }

  /** Until when entities may run without a lease; negative when they may not. */
  long runsUntil() {
    return runs ? seenAt + PAUSE_NANOS : -1;
  }

  /** Returns whether entities must wait even with a lease, because the other side may take them. */
  boolean blocks() {
    return outnumbered || overruled;
  }

  /**
   * Returns whether this node's entities may have moved, and it can restart without forming a
   * second cluster.
   */
  boolean mustRestart() {
    return overruled && isMajority;
  }

  boolean removes(OtherMember member) {
    return runs
        && !blocks()
        && missing.contains(member.uid())
        && seenAt - stableSince >= 3 * stableNanos;
  }

  /**
   * Returns whether a fenced member may still run without a lease. A new node cannot know, so it
   * leaves this to older ones.
   */
  boolean protects(OtherMember member) {
    boolean isNew = seenAt - firstLeasedAt < stableNanos;
    return blocks()
        || enabled && !dead.contains(member.uid()) && (seenAt < cautiousUntil || isNew && hasOlder);
  }
}
