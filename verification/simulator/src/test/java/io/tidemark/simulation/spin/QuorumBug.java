package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.QuorumBounds.elections;

/**
 * Mistakes in an implementation of Raft. Each removes a guard from {@code quorum.pml}, and its
 * comment names the same guard in the real code.
 */
enum QuorumBug {
  /** {@code MajorityCommitRule} commits a record of an earlier epoch, as in Raft's figure 8. */
  COMMIT_EARLIER_EPOCH_BY_COUNTING(
      " && isOfOwnEpoch(id, offset)", "", elections(4).withFailures(), "LOSE_RESPONSE"),

  /** {@code VoteStore.persistVote} stores the epoch, but not the vote. */
  VOTE_IS_NOT_STORED(
      "inline restart(id) {",
      "inline restart(id) { replicas[id].votedFor = NOBODY;",
      elections(2).withFailures(),
      "RESTART"),

  /** {@code ElectionMessageHandler.isCandidateLogUpToDate} compares only the last epochs. */
  VOTE_FOR_SHORTER_LOG(
      " && request.logOffset >= replicas[id].endOffset",
      "",
      elections(2).withAppends(1),
      "EXCHANGE"),

  /** The same method accepts a log that is long enough, but ends in an older epoch. */
  VOTE_FOR_LOG_OF_OLDER_EPOCH(
      "request.logEpoch == replicas[id].latestEpoch && ", "", elections(3), "EXCHANGE"),

  /** {@code ElectionMessageHandler.handleVoteResponse} takes a late pre-vote for a vote. */
  COUNT_PRE_VOTE_AS_VOTE(
      "PRE_VOTE_RESPONSE -> replicas[id].role == PROSPECTIVE",
      "PRE_VOTE_RESPONSE -> isCampaigning(id)",
      elections(2).withLateMessages(1).withPreVotes(),
      "LATE_RESPONSE"),

  /** The same method counts a late vote from this candidate's previous election. */
  COUNT_VOTE_OF_EARLIER_EPOCH(
      "CANDIDATE && response.senderEpoch >= replicas[id].quorumEpoch",
      "CANDIDATE",
      elections(3).withLateMessages(1),
      "LATE_RESPONSE"),

  /** {@code LeaderCore.handleFollowerFetch} counts a fetch before it checks for divergence. */
  COUNT_DIVERGING_FETCH(
      "/* The logs diverge, so the fetch acknowledges nothing. */",
      "replicas[id].acknowledged[request.sender] = request.logOffset;"
          + " replicas[id].acknowledgedBy[request.sender] = request.senderDirectory;"
          + " advanceHighWatermark(id);",
      elections(3),
      "EXCHANGE"),

  /** {@code QuorumFollower.awaitsFetch} accepts a repeated divergence, which truncates again. */
  TRUNCATE_AFTER_LATE_DIVERGENCE(
      "lateMessages[each].isAwaited = false",
      "lateMessages[each].isAwaited = (lateMessages[each].kind == DIVERGING)",
      elections(2).withLateMessages(1),
      "LATE_RESPONSE"),

  /**
   * {@code VoterChangeHandler.decide} does not wait for a commit in the leader's epoch. Two leaders
   * then remove different voters, and their majorities are disjoint. This takes four voters.
   */
  CHANGE_VOTERS_BEFORE_COMMIT_IN_EPOCH(
      "isValid && hasCommittedInEpoch(id)",
      "isValid",
      elections(3).withMembers(4).withVoterChanges(2),
      "REMOVE_VOTER"),

  /** The same method does not wait for the commit of the previous change. */
  CHANGE_VOTERS_TWICE_AT_ONCE(
      " && !isChangePending ->", " ->", elections(2).withVoterChanges(2), "REMOVE_VOTER"),

  /** {@code ElectionMessageHandler.isAddressedToMe} lets a new disk vote in place of the old. */
  VOTE_WITH_EMPTY_DISK(
      " && request.receiverDirectory == directoryOf(id)",
      "",
      elections(2).withLostDisks(1),
      "EXCHANGE"),

  /** {@code MajorityCommitRule.flushedOffsetOf} counts a new disk, which has forgotten its vote. */
  COUNT_FETCH_OF_EMPTY_DISK(
      "contains(replicas[id].voters, replicas[id].acknowledgedBy[other])",
      "contains(voterIds(id), other)",
      elections(2).withLostDisks(1),
      "EXCHANGE");

  private final PlantedBug bug;

  QuorumBug(String original, String replacement, QuorumBounds bounds, String faultyAction) {
    bug = new PlantedBug(original, replacement, bounds, faultyAction);
  }

  PlantedBug bug() {
    return bug;
  }
}
