package io.tidemark.internal.quorum.leader;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.QuorumDescription.Replica;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the response to DescribeQuorum on the controller quorum's leader, which shows how far each
 * voter and each observer (a node that does not vote) has replicated the metadata log (KIP-836).
 */
final class QuorumDescriber {
  /** How long an observer is still listed after its last fetch. */
  private static final long OBSERVER_EXPIRY_NANOS = MINUTES.toNanos(5);

  /** The offset and times of a voter that has not fetched from this leader. */
  private static final int UNKNOWN = -1;

  private QuorumDescriber() {}

  static QuorumDescription describe(
      LeaderCore leader, VoterSet voters, long endOffset, long nowNanos) {
    int self = leader.currentLeader().leaderId();
    Map<Integer, Replica> voting = new TreeMap<>();
    for (Voter voter : voters.list()) {
      voting.put(
          voter.id(),
          voter.id() == self
              ? new Replica(self, voter.directoryId(), endOffset, 0, 0)
              : new Replica(voter.id(), voter.directoryId(), UNKNOWN, UNKNOWN, UNKNOWN));
    }
    Map<Integer, Replica> observing = new TreeMap<>();
    leader
        .followers()
        .forEach(
            (id, progress) -> {
              if (voters.contains(id, progress.directoryId())) {
                voting.put(id, progress.describe(id, nowNanos));
              } else if (progress.hasFetchedWithin(OBSERVER_EXPIRY_NANOS, nowNanos)) {
                observing.put(id, progress.describe(id, nowNanos));
              }
            });
    return new QuorumDescription(
        self,
        leader.epoch(),
        leader.highWatermark(),
        List.copyOf(voting.values()),
        List.copyOf(observing.values()));
  }
}
