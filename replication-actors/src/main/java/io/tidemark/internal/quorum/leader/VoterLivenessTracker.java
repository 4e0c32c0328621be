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

/**
 * Tracks when each voter last fetched from the controller quorum's leader. A leader on the minority
 * side of a network partition may have been replaced without noticing, so it resigns when no
 * majority has fetched for 1.5 times the quorum's fetch timeout (KIP-595). {@link QuorumLeader}
 * extends that time if disk writes or votes have been slow.
 */
public final class VoterLivenessTracker {
  private final int self;
  private final QuorumSettings settings;
  private long since;
  private final Map<Integer, Long> fetchedAt = new HashMap<>();
  private final Set<Integer> suspected = new HashSet<>();

  public VoterLivenessTracker(int self, QuorumSettings settings, long since) {
    this.self = self;
    this.settings = settings;
    this.since = since;
  }

  void fetched(int voter, long now) {
    fetchedAt.put(voter, now);
    suspected.remove(voter);
  }

  /** Shifts all fetch times by the duration of a pause of the leader's process, so that the pause does not count as the voters' silence. */
  void paused(long nanos) {
    since += nanos;
    fetchedAt.replaceAll((voter, at) -> at + nanos);
  }

  /**
   * Marks a voter as silent because its process was reported dead. The report can be wrong, so the
   * voter's earlier fetches still count towards the majority.
   */
  void suspected(int voter) {
    suspected.add(voter);
  }

  /**
   * Returns whether a voter was reported dead, or has not fetched within half of the fetch timeout. A live voter fetches within a third of the fetch timeout,
   * even when idle.
   */
  public boolean isSilent(int voter, long now) {
    Long at = fetchedAt.get(voter);
    return at == null || now - at > settings.fetchTimeoutNanos() / 2 || suspected.contains(voter);
  }

  /**
   * Returns whether a voter has been silent for so long that it is probably down. If it has never
   * fetched, the time counts from this leader's election.
   */
  boolean isGone(int voter, long now) {
    return now - fetchedAt.getOrDefault(voter, since) > settings.fetchTimeoutNanos();
  }

  /** Returns when the leader must resign, unless another voter fetches before that. */
  long majorityLapsesAt(VoterSet voters) {
    long at = majorityFetchedAt(voters);
    return at == NEVER ? at : at + settings.fetchTimeoutNanos() * 3 / 2;
  }

  /** Returns the latest time since which a majority of the voters has fetched, or {@code NEVER} if the leader alone is a majority and needs no fetches. */
  long majorityFetchedAt(VoterSet voters) {
    int needed = voters.majority() - (voters.contains(self) ? 1 : 0);
    if (needed == 0) {
      return NEVER;
    }
    List<Long> latestFirst =
        voters.without(self).stream()
            .map(voter -> fetchedAt.getOrDefault(voter.id(), since))
            .sorted(Comparator.reverseOrder())
            .toList();
    return latestFirst.get(needed - 1);
  }
}
