package io.tidemark.quorum;

import io.tidemark.common.QuorumDescription;
import io.tidemark.common.QuorumDescription.Replica;
import io.tidemark.log.Voter;
import io.tidemark.replication.LeaderCore;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Describes the quorum from its leader's state (KIP-836). */
final class QuorumReport {
  /** An observer is listed for five minutes after its last fetch. */
  private static final long OBSERVER_NANOS = 300_000_000_000L;

  private QuorumReport() {}

  static QuorumDescription of(LeaderCore leader, Voters voters, long endOffset, long now) {
    int self = leader.currentLeader().leaderId();
    Map<Integer, Replica> voting = new TreeMap<>();
    for (Voter voter : voters.list()) {
      voting.put(
          voter.id(),
          voter.id() == self
              ? new Replica(self, voter.directoryId(), endOffset, 0, 0)
              : new Replica(voter.id(), voter.directoryId(), -1, -1, -1));
    }
    Map<Integer, Replica> observing = new TreeMap<>();
    leader
        .followers()
        .forEach(
            (id, progress) -> {
              if (voters.contains(id, progress.directoryId())) {
                voting.put(id, progress.describe(id, now));
              } else if (progress.hasFetchedWithin(OBSERVER_NANOS, now)) {
                observing.put(id, progress.describe(id, now));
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
