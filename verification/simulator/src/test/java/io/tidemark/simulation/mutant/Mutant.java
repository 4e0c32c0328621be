package io.tidemark.simulation.mutant;

import io.tidemark.internal.replica.leader.SimSlowFollowers.Mistake;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.function.Supplier;

/**
 * The deliberate bugs, called mutants, that can be built into a simulation to test the simulator
 * itself. A run without violations means little unless the checks are known to detect real bugs, so
 * every mutant must make a run fail.
 *
 * <p>Each constant names the profile (the choice of workloads and faults) that exposes it. {@code
 * SimulationTest} searches random seeds for most mutants, and scenario tests cover those with a
 * scripted profile. To try one, run {@code bin/tidemark simulate --mutant hw-truncation}.
 */
public enum Mutant implements Supplier<MutationPoints> {
  NONE(MutationPoints::new, SimulationProfile.MIXED),
  /** A new follower truncates its log to its high watermark, as Kafka did before KIP-101. */
  HW_TRUNCATION(FollowerMutants.HighWatermarkTruncation::new),
  /** A follower truncates without a look at its own epochs, as Kafka did before KIP-279. */
  NAIVE_EPOCH_LOOKUP(FollowerMutants.NaiveEpochLookup::new),
  /** A log end counts before the write is durable. */
  LEO_BEFORE_PERSIST(DiskMutants.EndBeforePersist::new),
  /** An election without an in-sync replica takes the first eligible one, whatever its log has. */
  LOGS_NOT_COMPARED(DiskMutants.LogsNotCompared::new, SimulationProfile.CRASHY),
  /** A voter forgets its vote when its process ends. */
  VOTE_NOT_PERSISTED(DiskMutants.VoteNotPersisted::new),
  /** A quorum leader commits records of older epochs before one of its own. */
  COMMIT_PREVIOUS_EPOCH(QuorumMutants.CommitPreviousEpoch::new, SimulationProfile.AIMED),
  /** A voter no longer stands for election once its removal is in its log. */
  REMOVED_VOTER_STANDS_DOWN(QuorumMutants.RemovedVoterStandsDown::new),
  /** A leader removes voters although too few of the others live. */
  REMOVAL_WITHOUT_MAJORITY(QuorumMutants.RemovalWithoutMajority::new),
  /** A member takes over any epoch that a message names. */
  ANY_EPOCH_ACCEPTED(QuorumMutants.AnyEpochAccepted::new),
  /** A log without records after its snapshot has no epoch. */
  SNAPSHOT_EPOCH_FORGOTTEN(QuorumMutants.SnapshotEpochForgotten::new),
  /** A follower joins the ISR before it has reached the start of the leader's epoch. */
  ISR_EXPAND_WITHOUT_EPOCH_START(LeaderMutants.ExpandWithoutEpochStart::new),
  /** The high watermark does not wait for a replica that the controller may have added. */
  HW_IGNORES_PENDING_ISR(LeaderMutants.IgnorePendingIsr::new),
  /** A new leader does not know the producers. */
  NO_PRODUCER_STATE_AFTER_FAILOVER(DiskMutants.NoProducerState::new),
  /** A follower accepts the answer to an older fetch. */
  ACCEPT_LATE_FETCH_RESPONSE(FollowerMutants.AcceptLateFetchResponse::new),
  /** A follower takes the high watermark of an answer that says that its log diverges. */
  FOLLOWER_HW_FROM_DIVERGING_RESPONSE(FollowerMutants.HighWatermarkFromDivergingResponse::new),
  /** The quorum commits records before their flush. */
  COMMIT_UNFLUSHED(DiskMutants.CommitUnflushed::new),
  /** The controller accepts a proposal for an older state of the partition. */
  STALE_ALTER_PARTITION(LeaderMutants.StaleAlterPartition::new),
  /** A restarted broker acts on metadata that refers to its previous process. */
  SAME_EPOCH_AFTER_RESTART(BrokerMutants.SameEpochAfterRestart::new),
  /** A leader acknowledges a retry before the batch is committed. */
  DUPLICATE_ACKED_BEFORE_HW(LeaderMutants.DuplicateAckedBeforeCommit::new),
  /** A leader takes the position of a fetch for what the follower's disk has. */
  FETCH_POSITION_COUNTS_AS_ACK(DiskMutants.FetchPositionCountsAsAck::new),
  /** A replica answers requests for an older topic of the same name. */
  TOPIC_ID_IGNORED(LeaderMutants.TopicIdIgnored::new),
  /** A broker does not report that somebody has removed a log. */
  REMOVED_LOG_TREATED_AS_NEW(DiskMutants.RemovedLogTreatedAsNew::new),
  /** A leader whose log failed leads the same epoch again. */
  LEAD_AGAIN_AFTER_LOG_FAILURE(BrokerMutants.LeadAgainAfterLogFailure::new),
  /** A broker sends no heartbeats while one of its logs fails. */
  LOG_FAILURE_ENDS_HEARTBEATS(BrokerMutants.LogFailureEndsHeartbeats::new),
  /** A broker does not report that a log has failed. */
  LOG_FAILURE_NOT_REPORTED(BrokerMutants.LogFailureNotReported::new),
  /** A broker removes a damaged log while the controller still counts on it. */
  DAMAGED_LOG_DELETED_TOO_EARLY(
      BrokerMutants.DamagedLogDeletedTooEarly::new, SimulationProfile.AIMED),
  /** A leader forgets a rejected ISR proposal, although a copy of it may still be accepted. */
  REFUSED_PROPOSAL_FORGOTTEN(LeaderMutants.ForgetRefusedProposal::new, SimulationProfile.AIMED),
  /** A leader answers with its latest offset without asking whether it still leads. */
  LATEST_OFFSET_UNCONFIRMED(LeaderMutants.AnswerUnconfirmed::new, SimulationProfile.AIMED),
  /** A replica keeps the start of its log, although the new leader has other records before it. */
  LOG_START_KEPT_AFTER_UNCLEAN_ELECTION(
      UncleanElectionMutants.KeepLogStart::new, SimulationProfile.UNCLEAN),
  /** A leader accepts the marker of a replaced transaction coordinator. */
  OLD_COORDINATOR_ACCEPTED(
      TransactionMutants.OldCoordinatorAccepted::new, SimulationProfile.SCRIPTED),
  /** A late marker ends the next transaction of a client before Kafka 4.0. */
  MARKER_NUMBER_IGNORED(
      TransactionMutants.MarkerNumberIgnored::new, SimulationProfile.TRANSACTIONS),
  /** The last stable offset advances before the marker is committed. */
  STABLE_AT_APPEND(TransactionMutants.StableAtAppend::new, SimulationProfile.TRANSACTIONS),
  /** A leader confirms a marker before it is committed. */
  MARKER_CONFIRMED_AT_APPEND(
      TransactionMutants.MarkerConfirmedAtAppend::new, SimulationProfile.TRANSACTIONS),
  /** The producer keeps its epoch after a transaction. */
  NO_EPOCH_BUMP(TransactionMutants.NoEpochBump::new, SimulationProfile.TRANSACTIONS),
  /** A batch joins the open transaction of an older epoch. */
  OLDER_TRANSACTION_JOINED(
      TransactionMutants.OlderTransactionJoined::new, SimulationProfile.TRANSACTIONS),
  /** A group takes a transaction's offsets before its marker. */
  OFFSETS_BEFORE_MARKER(
      TransactionMutants.OffsetsBeforeMarker::new, SimulationProfile.TRANSACTIONS),
  /** The index of aborted transactions misses a truncation. */
  ABORTED_INDEX_NOT_TRUNCATED(
      TransactionMutants.AbortedIndexNotTruncated::new, SimulationProfile.TRANSACTIONS),
  /** The index of aborted transactions is lost in a restart. */
  ABORTED_INDEX_NOT_RECOVERED(
      TransactionMutants.AbortedIndexNotRecovered::new, SimulationProfile.TRANSACTIONS),
  /** A leader does not wait until the coordinator has added the partition. */
  FIRST_WRITE_UNVERIFIED(
      TransactionMutants.FirstWriteUnverified::new, SimulationProfile.TRANSACTIONS),
  /** A timeout aborts a transaction whose commit was already decided. */
  PREPARED_TIMES_OUT(TransactionMutants.PreparedTimesOut::new, SimulationProfile.TRANSACTIONS),
  /** A log forgets a producer with an open transaction. */
  OPEN_TRANSACTION_FORGOTTEN(
      TransactionMutants.OpenTransactionForgotten::new, SimulationProfile.TRANSACTIONS),
  /**
   * A follower that is behind its leader's compaction continues at its own log end, as in Kafka.
   */
  FOLLOWER_GOES_ON(CompactionMutants.FollowerGoesOn::new, SimulationProfile.UNCLEAN_COMPACTION),
  /** A repeated request starts another disk read instead of joining the running one. */
  RETRY_READS_AGAIN(ReadMutants.RetryReadsAgain::new, SimulationProfile.ENDLESS),
  /**
   * A search in a segment's index mistakes the copies that compaction wrote for appended batches.
   */
  INDEX_IGNORES_COMPACTION(
      ReadMutants.IndexIgnoresCompaction::new, SimulationProfile.UNCLEAN_COMPACTION),
  /** A follower continues copying a compacted log although the leader has compacted it again. */
  PASSES_MIXED(CompactionMutants.PassesMixed::new, SimulationProfile.UNCLEAN_COMPACTION),
  /**
   * A copy counts as whole at the end of the cleaned part, before the markers that the pass has
   * read.
   */
  THRESHOLD_IS_END(CompactionMutants.ThresholdIsEnd::new, SimulationProfile.COMPACTED_TRANSACTIONS),
  /** A pass continues after a truncation. */
  PASS_SURVIVES_TRUNCATION(
      CompactionMutants.PassSurvivesTruncation::new, SimulationProfile.UNCLEAN_COMPACTION),
  /** A pass includes open transactions. */
  ABOVE_LSO(CompactionMutants.AboveLso::new, SimulationProfile.COMPACTED_TRANSACTIONS),
  /** An aborted record replaces older ones. */
  ABORTED_KEY_COUNTS(
      CompactionMutants.AbortedKeyCounts::new, SimulationProfile.COMPACTED_TRANSACTIONS),
  /** No cleaned batch keeps its producer. */
  PRODUCERS_FORGOTTEN(CompactionMutants.ProducersForgotten::new, SimulationProfile.COMPACTION),
  /** A cleaned batch spans several leader epochs. */
  EPOCHS_MERGED(CompactionMutants.EpochsMerged::new, SimulationProfile.COMPACTION),
  /** A pass stops marking when its map is full. */
  ONE_ROUND_ONLY(CompactionMutants.OneRoundOnly::new, SimulationProfile.COMPACTION),
  /** The application's obsolete records count as bookkeeping, which has no deadline. */
  DEAD_DATA_IGNORED(CompactionMutants.DeadDataIgnored::new, SimulationProfile.COMPACTION),
  /** Expired tombstones are no reason to rewrite a log at its erasure deadline. */
  EXPIRED_TOMBSTONES_IGNORED(
      CompactionMutants.ExpiredTombstonesIgnored::new, SimulationProfile.COMPACTION),
  /** An idle log forgets that it still has tombstones to erase. */
  KEPT_TOMBSTONES_FORGOTTEN(
      CompactionMutants.KeptTombstonesForgotten::new, SimulationProfile.COMPACTION),
  /** Each pass is stored as if it had left nothing to erase. */
  EVERY_PASS_ERASES(CompactionMutants.EveryPassErases::new, SimulationProfile.COMPACTION),
  /** A replica becomes leader with an incomplete copy of a compacted log. */
  HALF_COPY_KEPT(CompactionMutants.HalfCopyKept::new, SimulationProfile.UNCLEAN_COMPACTION),
  /** A truncation keeps the cleaned part, although the records that replaced others are lost. */
  TRUNCATION_KEEPS_CLEANED(
      CompactionMutants.TruncationKeepsCleaned::new, SimulationProfile.UNCLEAN_COMPACTION),
  /** A new leader continues after the objects of another history. */
  OBJECT_EPOCH_IGNORED(ArchiveMutants.EpochIgnored::new, SimulationProfile.ARCHIVE),
  /** An object has records of an open transaction. */
  UPLOAD_ABOVE_LSO(ArchiveMutants.UploadAboveLso::new, SimulationProfile.ARCHIVED_TRANSACTIONS),
  /** An upload counts before the store has the object. */
  DELETE_BEFORE_UPLOAD(ArchiveMutants.DeleteBeforeUpload::new, SimulationProfile.ARCHIVE),
  /** Objects are deleted up to the local start. */
  OBJECT_DELETED_BEFORE_START(
      ArchiveMutants.ObjectDeletedBeforeStart::new, SimulationProfile.ARCHIVE),
  /** Objects are deleted that only older backups need. */
  OLD_BACKUPS_IGNORED(ArchiveMutants.OldBackupsIgnored::new, SimulationProfile.ARCHIVE),
  /** Records are trimmed off an object that older backups need. */
  TRIM_IGNORES_OLD_BACKUPS(ArchiveMutants.TrimIgnoresOldBackups::new, SimulationProfile.ARCHIVE),
  /** A follower cleans records that are not uploaded. */
  FOLLOWER_CLEANS_AHEAD(ArchiveMutants.FollowerCleansAhead::new, SimulationProfile.ARCHIVE),
  /** The log does not say which commands of a session have run. */
  SESSION_FORGOTTEN(MachineMutants.SessionForgotten::new, SimulationProfile.MACHINES),
  /** The cleaner removes replies that are not acknowledged. */
  REPLIES_COMPACTED(MachineMutants.RepliesCompacted::new, SimulationProfile.SCRIPTED_MACHINES),
  /** The cleaner keeps only a machine's last event. */
  LATEST_PER_KEY(MachineMutants.LatestPerKey::new, SimulationProfile.MACHINES),
  /** Events are removed before their snapshot is complete. */
  FIRST_CHUNK_REPLACES(MachineMutants.FirstChunkReplaces::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A snapshot's last chunk replaces all records before it. */
  EVENTS_BETWEEN_CHUNKS_LOST(
      MachineMutants.EventsBetweenChunksLost::new, SimulationProfile.MACHINES),
  /** The log does not say that a timer has ended. */
  FIRED_TIMER_KEPT(MachineMutants.FiredTimerKept::new, SimulationProfile.MACHINES),
  /** A reply is written after its events, in another batch. */
  SESSION_IN_NEXT_BATCH(MachineMutants::sessionInNextBatch, SimulationProfile.MACHINES),
  /** A read does not wait for the latest offset. */
  READ_BEFORE_APPLY(MachineMutants.ReadBeforeApply::new, SimulationProfile.SCRIPTED_MACHINES),
  /** An append is written although the one before it was refused. */
  APPEND_AT_ANY_OFFSET(MachineMutants.AppendAtAnyOffset::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A read gets the latest offset of an earlier round. */
  READ_JOINS_OLD_ROUND(MachineMutants.ReadJoinsOldRound::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A revision is the offset of its record, so it returns after a restore or a recovery. */
  REVISIONS_ARE_OFFSETS(MachineMutants.RevisionsAreOffsets::new, SimulationProfile.MIXED),
  /** A new leader serves before it has applied the records of earlier ones. */
  LEADS_BEFORE_MARKER(MachineMutants.LeadsBeforeMarker::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A replica does not notice that records were removed. */
  READ_WITHIN_CLEANED_LOG(
      MachineMutants.ReadWithinCleanedLog::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A replaced leader answers a read. */
  READ_UNCONFIRMED(MachineMutants.ReadUnconfirmed::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A replaced leader rejects a command. */
  REJECTION_NOT_LOGGED(MachineMutants.RejectionNotLogged::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A client repeats commands in a new session. */
  ENDED_SESSION_REOPENED(
      MachineMutants.EndedSessionReopened::new, SimulationProfile.SCRIPTED_MACHINES),
  /** A replaced leader keeps uncommitted states. */
  UNCOMMITTED_STATE_KEPT(MachineMutants.UncommittedStateKept::new, SimulationProfile.MACHINES),
  /** A query sees uncommitted states. */
  READ_SEES_UNCOMMITTED(MachineMutants.ReadSeesUncommitted::new, SimulationProfile.MACHINES),
  /** Older code ignores the part of a machine that it cannot read. */
  UNREADABLE_IGNORED(MachineMutants.UnreadableIgnored::new, SimulationProfile.RELEASES),
  /** A new leader lacks the timers. */
  TIMERS_NOT_RESTARTED(MachineMutants.TimersNotRestarted::new, SimulationProfile.MACHINES),
  /** A timer whose command fails is deleted. */
  FAILED_TIMER_DELETED(
      () -> new MachineMutants.ParkedDeleted(key -> true), SimulationProfile.MACHINES),
  /** Each node believes its own wall clock. */
  OWN_CLOCK_BELIEVED(MachineMutants.OwnClockBelieved::new, SimulationProfile.MACHINES),
  /** Any command with a used idempotency key gets the first one's reply. */
  KEY_FITS_ANY_COMMAND(MachineMutants.KeyFitsAnyCommand::new, SimulationProfile.MACHINES),
  /** An idempotency key counts as used, because another one has its hash. */
  KEY_HASH_TRUSTED(MachineMutants.KeyHashTrusted::new, SimulationProfile.MACHINES),
  /** Young idempotency keys are removed with the expired ones. */
  YOUNG_KEYS_REMOVED(MachineMutants.YoungKeysRemoved::new, SimulationProfile.MACHINES),
  /** A leader delivers a message before its commit. */
  SEND_BEFORE_COMMIT(TransferMutants::sendBeforeCommit, SimulationProfile.TRANSFERS),
  /** A leader runs a call before its commit. */
  CALL_BEFORE_COMMIT(TransferMutants::callBeforeCommit, SimulationProfile.TRANSFERS),
  /** A receiver acknowledges a message before its last accepted message ID is committed. */
  UNCOMMITTED_MARK_ACKNOWLEDGED(
      TransferMutants.UncommittedMarkAcknowledged::new, SimulationProfile.TRANSFERS),
  /** A replaced leader keeps last accepted message IDs that were never committed. */
  UNCOMMITTED_MARK_KEPT(TransferMutants::uncommittedMarkKept, SimulationProfile.SCRIPTED_TRANSFERS),
  /** The last accepted message ID is written in a later batch than the message's effects. */
  MARK_IN_NEXT_GROUP(TransferMutants::markInNextGroup, SimulationProfile.SCRIPTED_TRANSFERS),
  /** A receiver accepts a message although the one before it is missing. */
  PREDECESSOR_IGNORED(TransferMutants.PredecessorIgnored::new, SimulationProfile.TRANSFERS),
  /** The last accepted message ID is deleted with the state machine that received the message. */
  MARK_DELETED_WITH_MACHINE(
      TransferMutants::markDeletedWithMachine, SimulationProfile.SCRIPTED_TRANSFERS),
  /** A message whose handler fails is deleted. */
  POISON_DROPPED(TransferMutants::poisonDropped, SimulationProfile.TRANSFERS),
  /** A message runs although an earlier one of its sender is parked. */
  PARKED_MESSAGE_OVERTAKEN(
      TransferMutants.ParkedMessageOvertaken::new, SimulationProfile.TRANSFERS),
  /** The result of a replaced call counts for the new call with its key. */
  RESULT_MATCHED_BY_KEY(TransferMutants.ResultMatchedByKey::new, SimulationProfile.TRANSFERS),
  /** A call is removed after a failed attempt, and its state machine is not told. */
  FAILED_CALL_DROPPED(TransferMutants::failedCallDropped, SimulationProfile.TRANSFERS),
  /** The log does not count failed attempts, so each leader starts again at 1. */
  ATTEMPTS_FORGOTTEN(TransferMutants::attemptsForgotten, SimulationProfile.TRANSFERS),
  /** A call stays in the log after its failure handler has run, so it can end a second time. */
  CALL_OUTLIVES_FAILURE(TransferMutants.CallOutlivesFailure::new, SimulationProfile.TRANSFERS),
  /** A receiver accepts the messages of another cluster. */
  CLUSTER_ID_IGNORED(TransferMutants.ClusterIdIgnored::new, SimulationProfile.TRANSFERS),
  /** Calls run before the operator has finished a restore. */
  CALL_DURING_RESTORE(
      TransferMutants.CallDuringRestore::new, SimulationProfile.SCRIPTED_TRANSFER_BACKUPS),
  /** A deleted machine stays in its lists. */
  DELETED_MACHINE_LISTED(TransferMutants::deletedMachineListed, SimulationProfile.TRANSFERS),
  /** An outdated copy of a data directory is accepted because it has the right ID. */
  OLD_COPY_ACCEPTED(HealingMutants.OldCopyAccepted::new, SimulationProfile.OPERATIONS),
  /** A node of another cluster counts as a member, because it knows the address. */
  KNOWN_BY_ADDRESS(HealingMutants.KnownByAddress::new, SimulationProfile.SECOND_CLUSTER),
  /** A node of a cloned cluster is accepted because it has the right cluster ID. */
  COPY_ACCEPTED(HealingMutants.CopyAccepted::new, SimulationProfile.SECOND_CLUSTER),
  /** A copy of a directory may write to its original's folder in the store. */
  COPY_WRITES_TO_STORE(BackupMutants.WriterByDirectory::new, SimulationProfile.SECOND_CLUSTER),
  /** Only the epochs keep old voters out after a forced recovery. */
  GENERATION_IGNORED(HealingMutants.GenerationIgnored::new, SimulationProfile.OPERATIONS),
  /** The controller removes a voter that does not work, but adds no successor. */
  VOTER_NOT_ADDED_AGAIN(HealingMutants.VoterNotAddedAgain::new, SimulationProfile.OPERATIONS),
  /** A topic that began on one node keeps one replica. */
  WANTED_REPLICAS_FORGOTTEN(HealingMutants.WantedReplicasForgotten::new, SimulationProfile.GROWTH),
  /** A new controller does not know which nodes drain or have no storage. */
  MODES_FORGOTTEN(HealingMutants.ModesForgotten::new, SimulationProfile.OPERATIONS),
  /** A forced recovery raises the epochs only by one. */
  RECOVERY_WITHOUT_LEAP(HealingMutants.RecoveryWithoutLeap::new, SimulationProfile.OPERATIONS),
  /** A forced recovery keeps the in-sync replicas that the survivor knew. */
  RECOVERY_TRUSTS_ISR(HealingMutants.RecoveryTrustsIsr::new, SimulationProfile.OPERATIONS),
  /** A follower keeps its committed records after an unclean election, too. */
  UNCLEAN_EPOCH_FORGOTTEN(HealingMutants.UncleanEpochForgotten::new, SimulationProfile.UNCLEAN),
  /** A controller writes a new record when all nodes know it, although the level is not raised. */
  RECORD_BEFORE_LEVEL(UpgradeMutants.RecordBeforeLevel::new, SimulationProfile.UPGRADES),
  /** A controller assumes that every node supports the same feature levels as itself. */
  NODE_LEVELS_IGNORED(UpgradeMutants.NodeLevelsIgnored::new, SimulationProfile.UPGRADES),
  /** A dead process's registration replaces that of its successor. */
  LATE_REGISTRATION_ACCEPTED(FailoverMutants.LateRegistration::new, SimulationProfile.LINKS),
  /** A broker loses its lease although it has returned. */
  LATE_REVOCATION_ACCEPTED(FailoverMutants.LateRevocation::new, SimulationProfile.LINKS),
  /** A controller fences brokers after a pause of its own. */
  CONTROLLER_COUNTS_OWN_PAUSE(FailoverMutants.OwnPauseCounts::new, SimulationProfile.LINKS),
  /** A fenced node shuts down although no other node takes over its entities. */
  FENCE_ENDS_NODE(FailoverMutants.FenceEndsNode::new, SimulationProfile.LINKS),
  /** A node takes the broken links of others for its own. */
  ANY_OBSERVATION_COUNTS(FailoverMutants.AnyObservation::new, SimulationProfile.LINKS),
  /** The younger member shuts down, although the other has more broken links. */
  BROKEN_LINKS_NOT_COUNTED(FailoverMutants.LinksNotCounted::new, SimulationProfile.LINKS),
  /** The time without a quorum counts as the time of a broken link. */
  OUTAGE_COUNTS_AGAINST_LINK(FailoverMutants.OutageCounts::new, SimulationProfile.LINKS),
  /** The first nodes that return from an outage take over from the others. */
  NO_CAUTION_AFTER_OUTAGE(FailoverMutants.NoCaution::new, SimulationProfile.LINKS),
  /** A node takes over before it knows that it is on the smaller side of a network partition. */
  FIRST_LOSS_DECIDES(FailoverMutants.FirstLossDecides::new, SimulationProfile.LINKS),
  /**
   * The smaller side continues after a long network partition, although it may have been removed.
   */
  NEVER_OVERRULED(FailoverMutants.NeverOverruled::new, SimulationProfile.LINKS),
  /** A node restarts after a long outage, although nobody has removed it. */
  OVERRULED_NODE_RESTARTS(FailoverMutants.NeverKept::new, SimulationProfile.LINKS),
  /** A member counts as silent although another process has its address. */
  SUCCESSOR_IGNORED(FailoverMutants.SuccessorIgnored::new, SimulationProfile.LINKS),
  /** The journal's leader does not check the sequence number. */
  STALE_WRITER_ACCEPTED(JournalMutants.StaleWriterAccepted::new, SimulationProfile.JOURNAL),
  /** The journal's leader checks the sequence number only against committed records. */
  IN_FLIGHT_NOT_COUNTED(JournalMutants.InFlightNotCounted::new, SimulationProfile.JOURNAL),
  /** A replica answers with a stream's head without asking the leader. */
  HEAD_UNCONFIRMED(JournalMutants.HeadUnconfirmed::new, SimulationProfile.JOURNAL),
  /** A request for the head overtakes the node's writes. */
  HEAD_BEFORE_OWN_WRITES(JournalMutants.HeadBeforeOwnWrites::new, SimulationProfile.JOURNAL),
  /** A recovery does not wait for a write that has timed out. */
  RECOVERY_ONLY_READS(JournalMutants.RecoveryOnlyReads::new, SimulationProfile.JOURNAL),
  /** A recovery's read does not wait for the entity's uncommitted write. */
  RECOVERY_IGNORES_UNCOMMITTED(
      JournalMutants.RecoveryIgnoresUncommitted::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** A recovery's read overtakes a command that its own node has given up. */
  RECOVERY_IGNORES_FAILED_COMMAND(
      JournalMutants.RecoveryIgnoresFailedCommand::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** An entity's highest sequence number is lost with its deleted events. */
  HIGHEST_CLEANED(JournalMutants.HighestCleaned::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** A deletion that ends inside an atomic write lets compaction remove all of that write. */
  KEEP_FROM_INSIDE_WRITE(JournalMutants.KeepFromInsideWrite::new, SimulationProfile.JOURNAL),
  /** A replica uses a checkpoint that is older than a removed tombstone. */
  OLD_CHECKPOINT_BELIEVED(
      MachineMutants.ReadWithinCleanedLog::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** A replica uses the checkpoint of another log. */
  CHECKPOINT_OF_OTHER_LOG(CheckpointMutants::ignoresLog, SimulationProfile.SCRIPTED_MACHINES),
  /** A replica uses a checkpoint that other code has written. */
  CHECKPOINT_OF_OTHER_CODE(CheckpointMutants::ignoresSchema, SimulationProfile.SCRIPTED_MACHINES),
  /** A replica uses a checkpoint whose records were truncated and replaced. */
  CHECKPOINT_OF_OTHER_HISTORY(CheckpointMutants::ignoresEpoch, SimulationProfile.SCRIPTED_MACHINES),
  /** A replica does not notice that compaction has passed its checkpoint. */
  CHECKPOINT_OUTLIVES_COMPACTION(
      MachineMutants.ReadWithinCleanedLog::new, SimulationProfile.SCRIPTED_MACHINES),
  /** The newest part of a snapshot counts as its last. */
  HALF_SNAPSHOT_LOADED(JournalMutants.HalfSnapshotLoaded::new, SimulationProfile.JOURNAL),
  /** Compaction ignores the limit that protects an outbox's unread events. */
  CLEANER_PASSES_OUTBOX(
      JournalMutants.CleanerPassesOutbox::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** A repeated request takes a new ID, so only the answer to its last attempt counts. */
  NEW_ID_FOR_EACH_ATTEMPT(
      JournalMutants.NewIdForEachAttempt::new, SimulationProfile.SCRIPTED_JOURNAL),
  /** Only the lag time removes a follower. */
  SLOW_FOLLOWER_KEPT(() -> DegradedDiskMutants.leader(Mistake.KEPT), SimulationProfile.DISKS),
  /** A slow follower leaves although min ISR needs it. */
  SLOW_FOLLOWER_BELOW_MIN_ISR(
      () -> DegradedDiskMutants.leader(Mistake.BELOW_MIN_ISR), SimulationProfile.DISKS),
  /** A slow follower returns as soon as it has caught up. */
  SLOW_FOLLOWER_NO_PROBATION(
      () -> DegradedDiskMutants.leader(Mistake.NO_PROBATION), SimulationProfile.DISKS),
  /** The limit stays 200 ms when all disks are slow. */
  SLOW_FOLLOWER_FIXED_LIMIT(
      () -> DegradedDiskMutants.leader(Mistake.FIXED_LIMIT), SimulationProfile.DISKS),
  /** A leader blames its own pause on a follower. */
  LEADER_COUNTS_OWN_PAUSE(
      () -> DegradedDiskMutants.leader(Mistake.OWN_PAUSE_COUNTS), SimulationProfile.DISKS),
  /** A leader keeps its partitions although its disk hangs. */
  HANG_UNNOTICED(DegradedDiskMutants::hangUnnoticed, SimulationProfile.DISKS),
  /** A leader keeps its partitions although its disk is slow. */
  SLOW_LEADER_STAYS(DegradedDiskMutants.SlowLeaderStays::new, SimulationProfile.DISKS),
  /** The last in-sync replica goes offline, too. */
  LAST_REPLICA_STEPS_ASIDE(DegradedDiskMutants.LastReplicaStepsAside::new, SimulationProfile.DISKS),
  /** The active controller does not resign when its disk is degraded. */
  SICK_CONTROLLER_STAYS(DegradedDiskMutants.DegradedControllerStays::new, SimulationProfile.DISKS),
  /** Elections get no more time on slow disks. */
  FIXED_ELECTION_TIMEOUT(DegradedDiskMutants.FixedElectionTimeout::new, SimulationProfile.DISKS),
  /** A node gets metadata only through its own log. */
  METADATA_NEEDS_DISK(DegradedDiskMutants.MetadataNeedsDisk::new, SimulationProfile.DISKS),
  /** After a failure of its log, a node starts again with the metadata on its disk. */
  METADATA_GOES_BACK(DegradedDiskMutants.MetadataGoesBack::new, SimulationProfile.DISKS),
  /** Failed logs wait for their backoff although there is space again. */
  NEW_SPACE_UNNOTICED(DegradedDiskMutants::newSpaceUnnoticed, SimulationProfile.DISKS),
  /** The controller collects the high watermarks for a backup without pausing commits. */
  CUT_WITHOUT_HOLD(BackupMutants.BackupWithoutPause::new, SimulationProfile.BACKUP),
  /** A backup is accepted although a leader has resumed commits too early. */
  EXPIRED_HOLD_COUNTS(BackupMutants.ExpiredPauseCounts::new, SimulationProfile.BACKUP),
  /** A backup is accepted although a partition's leader changed while it was taken. */
  LEADER_CHANGE_IGNORED(BackupMutants.LeaderChangeIgnored::new, SimulationProfile.BACKUP),
  /** Backups expire by the wall clock alone. */
  BACKUPS_EXPIRE_BY_WALL_CLOCK(BackupMutants.AgeByWallClock::new, SimulationProfile.BACKUP),
  /** A restored topic gets leaders before its replicas are complete. */
  RESTORED_TOPIC_OPENED_EARLY(BackupMutants.OpenedEarly::new, SimulationProfile.BACKUP),
  /** Transactions and producers go on after a restore. */
  ONGOING_NOT_ABORTED(BackupMutants.OngoingNotAborted::new, SimulationProfile.BACKUP),
  /** A session lease begins when the controller's answer comes, not when the broker asks. */
  LEASE_FROM_ANSWER(LeaseMutants.FromAnswer::new, SimulationProfile.LEASES),
  /** The answer to a heartbeat counts as a lease, also from a controller that was replaced. */
  LEASE_UNCONFIRMED(LeaseMutants.Unconfirmed::new, SimulationProfile.LEASES),
  /** A revoked lease counts as over at once, also if its broker was not silent. */
  LEASE_REPORT_ACCEPTED(LeaseMutants.ReportAccepted::new, SimulationProfile.LEASES);

  private final Supplier<MutationPoints> rules;

  /** The profile whose workloads and faults expose this bug. */
  public final SimulationProfile profile;

  Mutant(Supplier<MutationPoints> rules) {
    this(rules, SimulationProfile.HOSTILE);
  }

  Mutant(Supplier<MutationPoints> rules, SimulationProfile profile) {
    this.rules = rules;
    this.profile = profile;
  }

  @Override
  public MutationPoints get() {
    return rules.get();
  }
}
