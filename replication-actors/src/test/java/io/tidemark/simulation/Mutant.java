package io.tidemark.simulation;

import java.util.function.Supplier;

/** A mistake that can be built in, to see that it is found. */
enum Mutant {
  NONE(Rules::new),
  HW_TRUNCATION(FollowerMistakes.HighWatermarkTruncation::new),
  NAIVE_EPOCH_LOOKUP(FollowerMistakes.NaiveEpochLookup::new),
  LEO_BEFORE_PERSIST(DiskMistakes.EndBeforePersist::new),
  VOTE_NOT_PERSISTED(DiskMistakes.VoteNotPersisted::new),
  COMMIT_PREVIOUS_EPOCH(QuorumMistakes.CommitPreviousEpoch::new),
  REMOVED_VOTER_STANDS_DOWN(QuorumMistakes.RemovedVoterStandsDown::new),
  REMOVAL_WITHOUT_MAJORITY(QuorumMistakes.RemovalWithoutMajority::new),
  ANY_EPOCH_BELIEVED(QuorumMistakes.AnyEpochBelieved::new),
  SNAPSHOT_EPOCH_FORGOTTEN(QuorumMistakes.SnapshotEpochForgotten::new),
  ISR_EXPAND_WITHOUT_EPOCH_START(LeaderMistakes.ExpandWithoutEpochStart::new),
  HW_IGNORES_PENDING_ISR(LeaderMistakes.IgnorePendingIsr::new),
  NO_PRODUCER_STATE_AFTER_FAILOVER(DiskMistakes.NoProducerState::new),
  ACCEPT_LATE_FETCH_RESPONSE(FollowerMistakes.AcceptLateFetchResponse::new),
  FOLLOWER_HW_FROM_DIVERGING_RESPONSE(FollowerMistakes.HighWatermarkFromDivergingResponse::new),
  COMMIT_UNFLUSHED(DiskMistakes.CommitUnflushed::new),
  STALE_ALTER_PARTITION(LeaderMistakes.StaleAlterPartition::new),
  SAME_EPOCH_AFTER_RESTART(BrokerMistakes.SameEpochAfterRestart::new),
  DUPLICATE_ACKED_BEFORE_HW(LeaderMistakes.DuplicateAckedBeforeCommit::new),
  FETCH_POSITION_COUNTS_AS_ACK(DiskMistakes.FetchPositionCountsAsAck::new),
  TOPIC_ID_IGNORED(LeaderMistakes.TopicIdIgnored::new),
  REMOVED_LOG_TAKEN_FOR_NEW(DiskMistakes.RemovedLogTakenForNew::new),
  LEAD_AGAIN_AFTER_LOG_FAILURE(BrokerMistakes.LeadAgainAfterLogFailure::new),
  LOG_FAILURE_ENDS_HEARTBEATS(BrokerMistakes.LogFailureEndsHeartbeats::new),
  LOG_FAILURE_NOT_REPORTED(BrokerMistakes.LogFailureNotReported::new),
  DAMAGED_LOG_THROWN_AWAY_TOO_EARLY(BrokerMistakes.DamagedLogThrownAwayTooEarly::new),
  REFUSED_PROPOSAL_FORGOTTEN(LeaderMistakes.ForgetRefusedProposal::new),
  LATEST_OFFSET_UNCONFIRMED(LeaderMistakes.AnswerUnconfirmed::new),
  LOG_START_KEPT_AFTER_UNCLEAN_ELECTION(UncleanMistakes.KeepLogStart::new),
  OLD_COORDINATOR_BELIEVED(TransactionMistakes.OldCoordinatorBelieved::new, Profile.SCRIPTED),
  STABLE_AT_APPEND(TransactionMistakes.StableAtAppend::new, Profile.TRANSACTIONS),
  MARKER_CONFIRMED_AT_APPEND(
      TransactionMistakes.MarkerConfirmedAtAppend::new, Profile.TRANSACTIONS),
  NO_EPOCH_BUMP(TransactionMistakes.NoEpochBump::new, Profile.TRANSACTIONS),
  OLDER_TRANSACTION_JOINED(TransactionMistakes.OlderTransactionJoined::new, Profile.TRANSACTIONS),
  OFFSETS_BEFORE_MARKER(TransactionMistakes.OffsetsBeforeMarker::new, Profile.TRANSACTIONS),
  ABORTED_INDEX_NOT_TRUNCATED(
      TransactionMistakes.AbortedIndexNotTruncated::new, Profile.TRANSACTIONS),
  ABORTED_INDEX_NOT_RECOVERED(
      TransactionMistakes.AbortedIndexNotRecovered::new, Profile.TRANSACTIONS),
  FIRST_WRITE_UNVERIFIED(TransactionMistakes.FirstWriteUnverified::new, Profile.TRANSACTIONS),
  PREPARED_TIMES_OUT(TransactionMistakes.PreparedTimesOut::new, Profile.TRANSACTIONS),
  OPEN_TRANSACTION_FORGOTTEN(
      TransactionMistakes.OpenTransactionForgotten::new, Profile.TRANSACTIONS),
  LEASE_FROM_ANSWER(LeaseMistakes.FromAnswer::new, Profile.LEASES),
  LEASE_UNCONFIRMED(LeaseMistakes.Unconfirmed::new, Profile.LEASES),
  LEASE_REPORT_BELIEVED(LeaseMistakes.ReportBelieved::new, Profile.LEASES);

  private final Supplier<Rules> rules;

  /** Where it shows. */
  final Profile profile;

  Mutant(Supplier<Rules> rules) {
    this(rules, Profile.HOSTILE);
  }

  Mutant(Supplier<Rules> rules, Profile profile) {
    this.rules = rules;
    this.profile = profile;
  }

  Rules rules() {
    return rules.get();
  }
}
