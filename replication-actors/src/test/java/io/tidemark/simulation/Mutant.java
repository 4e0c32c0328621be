package io.tidemark.simulation;

import io.tidemark.replica.SimSlowFollowers.Mistake;
import java.util.function.Supplier;

/** A mistake that can be built in, to see that it is found. */
enum Mutant {
  NONE(Rules::new),
  HW_TRUNCATION(FollowerMutants.HighWatermarkTruncation::new),
  NAIVE_EPOCH_LOOKUP(FollowerMutants.NaiveEpochLookup::new),
  LEO_BEFORE_PERSIST(DiskMutants.EndBeforePersist::new),
  VOTE_NOT_PERSISTED(DiskMutants.VoteNotPersisted::new),
  COMMIT_PREVIOUS_EPOCH(QuorumMutants.CommitPreviousEpoch::new),
  REMOVED_VOTER_STANDS_DOWN(QuorumMutants.RemovedVoterStandsDown::new),
  REMOVAL_WITHOUT_MAJORITY(QuorumMutants.RemovalWithoutMajority::new),
  ANY_EPOCH_ACCEPTED(QuorumMutants.AnyEpochAccepted::new),
  SNAPSHOT_EPOCH_FORGOTTEN(QuorumMutants.SnapshotEpochForgotten::new),
  ISR_EXPAND_WITHOUT_EPOCH_START(LeaderMutants.ExpandWithoutEpochStart::new),
  HW_IGNORES_PENDING_ISR(LeaderMutants.IgnorePendingIsr::new),
  NO_PRODUCER_STATE_AFTER_FAILOVER(DiskMutants.NoProducerState::new),
  ACCEPT_LATE_FETCH_RESPONSE(FollowerMutants.AcceptLateFetchResponse::new),
  FOLLOWER_HW_FROM_DIVERGING_RESPONSE(FollowerMutants.HighWatermarkFromDivergingResponse::new),
  COMMIT_UNFLUSHED(DiskMutants.CommitUnflushed::new),
  STALE_ALTER_PARTITION(LeaderMutants.StaleAlterPartition::new),
  SAME_EPOCH_AFTER_RESTART(BrokerMutants.SameEpochAfterRestart::new),
  DUPLICATE_ACKED_BEFORE_HW(LeaderMutants.DuplicateAckedBeforeCommit::new),
  FETCH_POSITION_COUNTS_AS_ACK(DiskMutants.FetchPositionCountsAsAck::new),
  TOPIC_ID_IGNORED(LeaderMutants.TopicIdIgnored::new),
  REMOVED_LOG_TREATED_AS_NEW(DiskMutants.RemovedLogTreatedAsNew::new),
  LEAD_AGAIN_AFTER_LOG_FAILURE(BrokerMutants.LeadAgainAfterLogFailure::new),
  LOG_FAILURE_ENDS_HEARTBEATS(BrokerMutants.LogFailureEndsHeartbeats::new),
  LOG_FAILURE_NOT_REPORTED(BrokerMutants.LogFailureNotReported::new),
  DAMAGED_LOG_DELETED_TOO_EARLY(BrokerMutants.DamagedLogDeletedTooEarly::new),
  REFUSED_PROPOSAL_FORGOTTEN(LeaderMutants.ForgetRefusedProposal::new),
  LATEST_OFFSET_UNCONFIRMED(LeaderMutants.AnswerUnconfirmed::new),
  LOG_START_KEPT_AFTER_UNCLEAN_ELECTION(UncleanElectionMutants.KeepLogStart::new),
  OLD_COORDINATOR_ACCEPTED(TransactionMutants.OldCoordinatorAccepted::new, Profile.SCRIPTED),
  MARKER_NUMBER_IGNORED(TransactionMutants.MarkerNumberIgnored::new, Profile.TRANSACTIONS),
  STABLE_AT_APPEND(TransactionMutants.StableAtAppend::new, Profile.TRANSACTIONS),
  MARKER_CONFIRMED_AT_APPEND(TransactionMutants.MarkerConfirmedAtAppend::new, Profile.TRANSACTIONS),
  NO_EPOCH_BUMP(TransactionMutants.NoEpochBump::new, Profile.TRANSACTIONS),
  OLDER_TRANSACTION_JOINED(TransactionMutants.OlderTransactionJoined::new, Profile.TRANSACTIONS),
  OFFSETS_BEFORE_MARKER(TransactionMutants.OffsetsBeforeMarker::new, Profile.TRANSACTIONS),
  ABORTED_INDEX_NOT_TRUNCATED(
      TransactionMutants.AbortedIndexNotTruncated::new, Profile.TRANSACTIONS),
  ABORTED_INDEX_NOT_RECOVERED(
      TransactionMutants.AbortedIndexNotRecovered::new, Profile.TRANSACTIONS),
  FIRST_WRITE_UNVERIFIED(TransactionMutants.FirstWriteUnverified::new, Profile.TRANSACTIONS),
  PREPARED_TIMES_OUT(TransactionMutants.PreparedTimesOut::new, Profile.TRANSACTIONS),
  OPEN_TRANSACTION_FORGOTTEN(
      TransactionMutants.OpenTransactionForgotten::new, Profile.TRANSACTIONS),
  FOLLOWER_GOES_ON(CompactionMutants.FollowerGoesOn::new, Profile.COMPACTION),
  PASSES_MIXED(CompactionMutants.PassesMixed::new, Profile.COMPACTION),
  THRESHOLD_IS_END(CompactionMutants.ThresholdIsEnd::new, Profile.COMPACTED_TRANSACTIONS),
  PASS_SURVIVES_TRUNCATION(CompactionMutants.PassSurvivesTruncation::new, Profile.COMPACTION),
  ABOVE_LSO(CompactionMutants.AboveLso::new, Profile.COMPACTED_TRANSACTIONS),
  ABORTED_KEY_COUNTS(CompactionMutants.AbortedKeyCounts::new, Profile.COMPACTED_TRANSACTIONS),
  PRODUCERS_FORGOTTEN(CompactionMutants.ProducersForgotten::new, Profile.COMPACTION),
  EPOCHS_MERGED(CompactionMutants.EpochsMerged::new, Profile.COMPACTION),
  ONE_ROUND_ONLY(CompactionMutants.OneRoundOnly::new, Profile.COMPACTION),
  HALF_COPY_KEPT(CompactionMutants.HalfCopyKept::new, Profile.COMPACTION),
  TRUNCATION_KEEPS_CLEANED(CompactionMutants.TruncationKeepsCleaned::new, Profile.COMPACTION),
  OBJECT_EPOCH_IGNORED(ArchiveMutants.EpochIgnored::new, Profile.ARCHIVE),
  UPLOAD_ABOVE_LSO(ArchiveMutants.UploadAboveLso::new, Profile.ARCHIVED_TRANSACTIONS),
  DELETE_BEFORE_UPLOAD(ArchiveMutants.DeleteBeforeUpload::new, Profile.ARCHIVE),
  OBJECT_DELETED_BEFORE_START(ArchiveMutants.ObjectDeletedBeforeStart::new, Profile.ARCHIVE),
  OLD_BACKUPS_IGNORED(ArchiveMutants.OldBackupsIgnored::new, Profile.ARCHIVE),
  FOLLOWER_CLEANS_AHEAD(ArchiveMutants.FollowerCleansAhead::new, Profile.ARCHIVE),
  SESSION_FORGOTTEN(MachineMutants.SessionForgotten::new, Profile.MACHINES),
  REPLIES_COMPACTED(MachineMutants.RepliesCompacted::new, Profile.SCRIPTED_MACHINES),
  LATEST_PER_KEY(MachineMutants.LatestPerKey::new, Profile.MACHINES),
  FIRST_CHUNK_REPLACES(MachineMutants.FirstChunkReplaces::new, Profile.SCRIPTED_MACHINES),
  EVENTS_BETWEEN_CHUNKS_LOST(MachineMutants.EventsBetweenChunksLost::new, Profile.MACHINES),
  FIRED_TIMER_KEPT(MachineMutants.FiredTimerKept::new, Profile.MACHINES),
  SESSION_IN_NEXT_BATCH(MachineMutants.SessionInNextBatch::new, Profile.MACHINES),
  READ_BEFORE_APPLY(MachineMutants.ReadBeforeApply::new, Profile.SCRIPTED_MACHINES),
  READ_JOINS_OLD_ROUND(MachineMutants.ReadJoinsOldRound::new, Profile.SCRIPTED_MACHINES),
  LEADS_BEFORE_MARKER(MachineMutants.LeadsBeforeMarker::new, Profile.SCRIPTED_MACHINES),
  READ_WITHIN_CLEANED_LOG(MachineMutants.ReadWithinCleanedLog::new, Profile.SCRIPTED_MACHINES),
  READ_UNCONFIRMED(MachineMutants.ReadUnconfirmed::new, Profile.SCRIPTED_MACHINES),
  REJECTION_NOT_LOGGED(MachineMutants.RejectionNotLogged::new, Profile.SCRIPTED_MACHINES),
  ENDED_SESSION_REOPENED(MachineMutants.EndedSessionReopened::new, Profile.SCRIPTED_MACHINES),
  UNCOMMITTED_STATE_KEPT(MachineMutants.UncommittedStateKept::new, Profile.MACHINES),
  READ_SEES_UNCOMMITTED(MachineMutants.ReadSeesUncommitted::new, Profile.MACHINES),
  TIMERS_NOT_RESTARTED(MachineMutants.TimersNotRestarted::new, Profile.MACHINES),
  OLD_COPY_ACCEPTED(HealingMutants.OldCopyAccepted::new, Profile.OPERATIONS),
  GENERATION_IGNORED(HealingMutants.GenerationIgnored::new, Profile.OPERATIONS),
  VOTER_NOT_ADDED_AGAIN(HealingMutants.VoterNotAddedAgain::new, Profile.OPERATIONS),
  MODES_FORGOTTEN(HealingMutants.ModesForgotten::new, Profile.OPERATIONS),
  RECOVERY_WITHOUT_LEAP(HealingMutants.RecoveryWithoutLeap::new, Profile.OPERATIONS),
  RECOVERY_TRUSTS_ISR(HealingMutants.RecoveryTrustsIsr::new, Profile.OPERATIONS),
  UNCLEAN_EPOCH_FORGOTTEN(HealingMutants.UncleanEpochForgotten::new),
  LATE_REGISTRATION_ACCEPTED(FailoverMutants.LateRegistration::new, Profile.LINKS),
  LATE_REVOCATION_ACCEPTED(FailoverMutants.LateRevocation::new, Profile.LINKS),
  CONTROLLER_COUNTS_OWN_PAUSE(FailoverMutants.OwnPauseCounts::new, Profile.LINKS),
  FENCE_ENDS_NODE(FailoverMutants.FenceEndsNode::new, Profile.LINKS),
  ANY_OBSERVATION_COUNTS(FailoverMutants.AnyObservation::new, Profile.LINKS),
  BROKEN_LINKS_NOT_COUNTED(FailoverMutants.LinksNotCounted::new, Profile.LINKS),
  OUTAGE_COUNTS_AGAINST_LINK(FailoverMutants.OutageCounts::new, Profile.LINKS),
  NO_CAUTION_AFTER_OUTAGE(FailoverMutants.NoCaution::new, Profile.LINKS),
  FIRST_LOSS_DECIDES(FailoverMutants.FirstLossDecides::new, Profile.LINKS),
  NEVER_OVERRULED(FailoverMutants.NeverOverruled::new, Profile.LINKS),
  OVERRULED_NODE_RESTARTS(FailoverMutants.NeverKept::new, Profile.LINKS),
  SUCCESSOR_IGNORED(FailoverMutants.SuccessorIgnored::new, Profile.LINKS),
  STALE_WRITER_ACCEPTED(JournalMutants.StaleWriterAccepted::new, Profile.JOURNAL),
  IN_FLIGHT_NOT_COUNTED(JournalMutants.InFlightNotCounted::new, Profile.JOURNAL),
  HEAD_UNCONFIRMED(JournalMutants.HeadUnconfirmed::new, Profile.JOURNAL),
  HEAD_BEFORE_OWN_WRITES(JournalMutants.HeadBeforeOwnWrites::new, Profile.JOURNAL),
  HIGHEST_CLEANED(JournalMutants.HighestCleaned::new, Profile.SCRIPTED_JOURNAL),
  KEEP_FROM_INSIDE_WRITE(JournalMutants.KeepFromInsideWrite::new, Profile.JOURNAL),
  OLD_CHECKPOINT_BELIEVED(MachineMutants.ReadWithinCleanedLog::new, Profile.SCRIPTED_JOURNAL),
  HALF_SNAPSHOT_LOADED(JournalMutants.HalfSnapshotLoaded::new, Profile.JOURNAL),
  CLEANER_PASSES_OUTBOX(JournalMutants.CleanerPassesOutbox::new, Profile.SCRIPTED_JOURNAL),
  SLOW_FOLLOWER_KEPT(() -> SickDiskMutants.leader(Mistake.KEPT), Profile.DISKS),
  SLOW_FOLLOWER_BELOW_MIN_ISR(() -> SickDiskMutants.leader(Mistake.BELOW_MIN_ISR), Profile.DISKS),
  SLOW_FOLLOWER_NO_PROBATION(() -> SickDiskMutants.leader(Mistake.NO_PROBATION), Profile.DISKS),
  SLOW_FOLLOWER_FIXED_LIMIT(() -> SickDiskMutants.leader(Mistake.FIXED_LIMIT), Profile.DISKS),
  LEADER_COUNTS_OWN_PAUSE(() -> SickDiskMutants.leader(Mistake.OWN_PAUSE_COUNTS), Profile.DISKS),
  HANG_UNNOTICED(SickDiskMutants::hangUnnoticed, Profile.DISKS),
  SLOW_LEADER_STAYS(SickDiskMutants.SlowLeaderStays::new, Profile.DISKS),
  LAST_REPLICA_STEPS_ASIDE(SickDiskMutants.LastReplicaStepsAside::new, Profile.DISKS),
  SICK_CONTROLLER_STAYS(SickDiskMutants.SickControllerStays::new, Profile.DISKS),
  FIXED_ELECTION_TIMEOUT(SickDiskMutants.FixedElectionTimeout::new, Profile.DISKS),
  METADATA_NEEDS_DISK(SickDiskMutants.MetadataNeedsDisk::new, Profile.DISKS),
  METADATA_GOES_BACK(SickDiskMutants.MetadataGoesBack::new, Profile.DISKS),
  NEW_SPACE_UNNOTICED(SickDiskMutants::newSpaceUnnoticed, Profile.DISKS),
  CUT_WITHOUT_HOLD(BackupMutants.CutWithoutHold::new, Profile.BACKUP),
  EXPIRED_HOLD_COUNTS(BackupMutants.ExpiredHoldCounts::new, Profile.BACKUP),
  LEADER_CHANGE_IGNORED(BackupMutants.LeaderChangeIgnored::new, Profile.BACKUP),
  RESTORED_TOPIC_OPENED_EARLY(BackupMutants.OpenedEarly::new, Profile.BACKUP),
  ONGOING_NOT_ABORTED(BackupMutants.OngoingNotAborted::new, Profile.BACKUP),
  LEASE_FROM_ANSWER(LeaseMutants.FromAnswer::new, Profile.LEASES),
  LEASE_UNCONFIRMED(LeaseMutants.Unconfirmed::new, Profile.LEASES),
  LEASE_REPORT_ACCEPTED(LeaseMutants.ReportAccepted::new, Profile.LEASES);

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
