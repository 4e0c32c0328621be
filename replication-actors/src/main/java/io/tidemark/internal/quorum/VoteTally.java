package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.VoterSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Counts the votes or pre-votes that a candidate has received in one election of the controller
 * quorum.
 *
 * <p>Invariant: each voter is asked once, and only its first response counts.
 */
final class VoteTally {
  private final VoterSet voters;
  private final Set<Integer> awaited = new HashSet<>();
  private final Set<Integer> granted = new HashSet<>();

  VoteTally(VoterSet voters) {
    this.voters = voters;
    voters.list().forEach(voter -> awaited.add(voter.id()));
  }

  /**
   * Records that a member has responded. Returns false for a duplicate response, or if the member
   * is not a voter.
   */
  boolean recordResponse(int voter) {
    return awaited.remove(voter);
  }

  /** Counts a granted vote, unless it comes from a member that is not a voter. */
  void recordGrantedVote(int voter) {
    if (voters.contains(voter)) {
      granted.add(voter);
    }
  }

  boolean isWon() {
    return granted.size() >= votesNeeded();
  }

  int votesNeeded() {
    return voters.majority();
  }

  int voterCount() {
    return voters.list().size();
  }

  /** Returns the voters that have not granted their vote. */
  List<Voter> missingVoters() {
    return voters.list().stream().filter(voter -> !granted.contains(voter.id())).toList();
  }
}
