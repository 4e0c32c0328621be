package io.tidemark.internal.quorum.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.ProcessPauses;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks when each voter last fetched from the controller quorum's leader. A leader on the minority
 * side of a network partition may have been replaced without noticing, so it resigns when no
 * majority has fetched for 1.5 times the quorum's fetch timeout (KIP-595). {@link QuorumLeader}
 * extends that time if disk writes or votes have been slow.
 */
public final class VoterLivenessTracker {
  private final int self;
  private final QuorumSettings settings;
  private final long electedAtNanos;
  private final ProcessPauses pauses = new ProcessPauses();

  /**
   * The time of a member's last fetch.
   *
   * @param runningNanos when it was read, on the clock that leaves out the leader's pauses
   * @param arrivalNanos the earliest time at which it may have arrived
   */
  private record Fetch(long runningNanos, long arrivalNanos) {}

  /** The last fetch of each voter, and of each observer, which may become a voter. */
  private final Map<Integer, Fetch> lastFetches = new HashMap<>();

  private final Set<Integer> suspected = new HashSet<>();

  public VoterLivenessTracker(int self, QuorumSettings settings, long electedAtNanos) {
    this.self = self;
    this.settings = settings;
    this.electedAtNanos = electedAtNanos;
  }

  void recordFetch(int member, long nowNanos) {
    lastFetches.put(
        member, new Fetch(pauses.runningNanos(nowNanos), pauses.earliestArrivalNanos(nowNanos)));
    suspected.remove(member);
  }

  /** Records a pause of the leader's process, which neither counts as silence nor hides it. */
  void handleProcessPause(long pauseNanos, long nowNanos) {
    pauses.recordPause(pauseNanos, nowNanos);
  }

  /**
   * Marks a voter as silent because its process was reported dead. The report can be wrong, so the
   * voter's earlier fetches still count towards the majority.
   */
  void suspect(int voter) {
    suspected.add(voter);
  }

  /**
   * Returns whether a member has fetched within half of the fetch timeout, and has not been
   * reported dead since. A live member fetches within a third of the fetch timeout, even when idle.
   * The leader's own pauses count here, because the member may have died during one.
   */
  public boolean isKnownToBeAlive(int member, long nowNanos) {
    Fetch fetch = lastFetches.get(member);
    return fetch != null
        && nowNanos - fetch.arrivalNanos() <= settings.fetchTimeoutNanos() / 2
        && !suspected.contains(member);
  }

  /** Returns whether a voter has been silent for so long that it is probably down. */
  boolean isProbablyDown(int voter, long nowNanos) {
    return nowNanos - silentSinceNanos(voter) > settings.fetchTimeoutNanos();
  }

  /**
   * Returns the time of the voter's last fetch, or of this leader's election if it has never
   * fetched. That time is moved forward by the leader's pauses since then.
   */
  private long silentSinceNanos(int voter) {
    Fetch fetch = lastFetches.get(voter);
    return (fetch == null ? electedAtNanos : fetch.runningNanos()) + pauses.pausedNanos();
  }

  /** Returns when the leader must resign, unless another voter fetches before that. */
  long majorityDeadlineNanos(VoterSet voters) {
    long fetchNanos = lastMajorityFetchNanos(voters);
    return fetchNanos == NEVER ? fetchNanos : fetchNanos + settings.fetchTimeoutNanos() * 3 / 2;
  }

  /**
   * Returns the latest time since which a majority of the voters has fetched, or {@code NEVER} if
   * the leader alone is a majority and needs no fetches.
   */
  long lastMajorityFetchNanos(VoterSet voters) {
    int needed = voters.majority() - (voters.contains(self) ? 1 : 0);
    if (needed == 0) {
      return NEVER;
    }
    List<Long> latestFirst =
        voters.without(self).stream()
            .map(voter -> silentSinceNanos(voter.id()))
            .sorted(Comparator.reverseOrder())
            .toList();
    return latestFirst.get(needed - 1);
  }
}
