package io.tidemark.internal.quorum.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when each voter last fetched from the controller quorum's leader. A leader on the minority
 * side of a network partition may have been replaced without noticing, so it resigns when no
 * majority has fetched for 1.5 times the quorum's fetch timeout (KIP-595). {@link QuorumLeader}
 * extends that time if disk writes or votes have been slow.
 */
public final class VoterLivenessTracker {
  private final int self;
  private final QuorumSettings settings;
  private long electedAtNanos;

  /** When each voter last fetched, shifted by the pauses of the leader's process since then. */
  private final Map<Integer, Long> lastFetchNanos = new HashMap<>();

  private final Map<Integer, Long> unshiftedFetchNanos = new HashMap<>();
  private final Set<Integer> suspected = new HashSet<>();

  public VoterLivenessTracker(int self, QuorumSettings settings, long electedAtNanos) {
    this.self = self;
    this.settings = settings;
    this.electedAtNanos = electedAtNanos;
  }

  void recordFetch(int voter, long nowNanos) {
    lastFetchNanos.put(voter, nowNanos);
    unshiftedFetchNanos.put(voter, nowNanos);
    suspected.remove(voter);
  }

  /**
   * Shifts all fetch times by the duration of a pause of the leader's process, so that the pause
   * does not count as the voters' silence.
   */
  void handleProcessPause(long pauseNanos) {
    electedAtNanos += pauseNanos;
    lastFetchNanos.replaceAll((voter, fetchNanos) -> fetchNanos + pauseNanos);
  }

  /**
   * Marks a voter as silent because its process was reported dead. The report can be wrong, so the
   * voter's earlier fetches still count towards the majority.
   */
  void suspect(int voter) {
    suspected.add(voter);
  }

  /**
   * Returns whether a voter was reported dead, or has not fetched within half of the fetch timeout.
   * A live voter fetches within a third of the fetch timeout, even when idle.
   */
  public boolean isSilent(int voter, long nowNanos) {
    return isSilentSince(lastFetchNanos.get(voter), voter, nowNanos);
  }

  /**
   * Returns whether a recent fetch proves that a voter is alive. Unlike {@link #isSilent}, this
   * method counts the leader's own pauses, because the voter may have died during one.
   */
  boolean isKnownToBeAlive(int voter, long nowNanos) {
    return !isSilentSince(unshiftedFetchNanos.get(voter), voter, nowNanos);
  }

  private boolean isSilentSince(@Nullable Long fetchNanos, int voter, long nowNanos) {
    return fetchNanos == null
        || nowNanos - fetchNanos > settings.fetchTimeoutNanos() / 2
        || suspected.contains(voter);
  }

  /**
   * Returns whether a voter has been silent for so long that it is probably down. If it has never
   * fetched, the time counts from this leader's election.
   */
  boolean isProbablyDown(int voter, long nowNanos) {
    return nowNanos - lastFetchNanos.getOrDefault(voter, electedAtNanos)
        > settings.fetchTimeoutNanos();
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
            .map(voter -> lastFetchNanos.getOrDefault(voter.id(), electedAtNanos))
            .sorted(Comparator.reverseOrder())
            .toList();
    return latestFirst.get(needed - 1);
  }
}
