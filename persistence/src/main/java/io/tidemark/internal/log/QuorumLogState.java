package io.tidemark.internal.log;

import io.tidemark.internal.log.LogEvent.QuorumVote;

/**
 * The part of a {@link LogState} that only the controller quorum's Raft log uses: this member's
 * vote, the set of voters, and the latest metadata snapshot. It is persisted with the log so that,
 * for example, a restarted member cannot vote twice in one epoch. Partitions' logs have {@link
 * #NONE}.
 *
 * @param vote this member's latest vote in a leader election, which survives the truncation or
 *     deletion of records
 * @param startEpoch the leader epoch of the record before the log's start; −1 when there is none
 */
public record QuorumLogState(
    QuorumVote vote, VoterSets voterSets, QuorumLogSnapshot snapshot, int startEpoch) {
  public static final QuorumLogState NONE =
      new QuorumLogState(QuorumVote.NONE, VoterSets.NONE, QuorumLogSnapshot.NONE, -1);

  QuorumLogState with(QuorumVote newVote) {
    return new QuorumLogState(newVote, voterSets, snapshot, startEpoch);
  }

  QuorumLogState with(VoterSets sets) {
    return sets == voterSets ? this : new QuorumLogState(vote, sets, snapshot, startEpoch);
  }

  QuorumLogState with(QuorumLogSnapshot newSnapshot, int newStartEpoch) {
    return new QuorumLogState(vote, voterSets, newSnapshot, newStartEpoch);
  }
}
