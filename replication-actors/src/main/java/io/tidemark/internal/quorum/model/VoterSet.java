package io.tidemark.internal.quorum.model;

import io.tidemark.internal.format.Voter;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that vote in the controller quorum. A voter is identified by both its broker ID and its
 * data directory's ID, because a node with a replaced disk has forgotten its votes and must not
 * count as the same voter (KIP-853).
 */
public record VoterSet(List<Voter> list) {
  public static final VoterSet UNKNOWN = new VoterSet(List.of());

  /** The limit on voters, whose addresses must fit into the header of a snapshot's messages. */
  public static final int MAX_VOTERS = 9;

  public boolean contains(int id, @Nullable UUID directoryId) {
    return list.stream()
        .anyMatch(voter -> voter.id() == id && voter.directoryId().equals(directoryId));
  }

  public boolean contains(int id) {
    return list.stream().anyMatch(voter -> voter.id() == id);
  }

  public int majority() {
    return list.size() / 2 + 1;
  }

  /**
   * Returns this member's delay before it stands for election, spread over {@code rangeNanos}. Each
   * voter has its own slot, because simultaneous candidates would split the vote (Raft §9.3).
   */
  public long electionDelayNanos(int self, long rangeNanos, QuorumStep step) {
    long slotNanos = rangeNanos / Math.max(1, list.size());
    int rank = 0;
    while (rank < list.size() && list.get(rank).id() != self) {
      rank++;
    }
    return rank * slotNanos + step.random(slotNanos);
  }

  public List<Voter> without(int id) {
    return list.stream().filter(voter -> voter.id() != id).toList();
  }
}
