package io.tidemark.internal.replication.follower;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.List;

/**
 * Decides which records a follower discards when its log does not match its leader's.
 *
 * <p>After a failover, a follower may have uncommitted records that the new leader never received,
 * and the new leader writes other records at those offsets. Usually the follower truncates its log
 * where the last common leader epoch ends (KIP-101). If the logs have nothing in common, it
 * restarts with an empty log at the leader's log start offset. This class reports the decision to
 * operators, and returns it as a {@link Resolution}, which the caller carries out.
 *
 * <p>Invariant: a partition's follower truncates records below its own high watermark only after an
 * unclean election. If the leader lacks such records for any other reason, the follower keeps its
 * log and stops fetching.
 */
final class DivergenceResolver {
/** What the follower must do about a log that does not match its leader's. */
sealed interface Resolution {
/** The follower writes this event, which truncates or empties its log, and then fetches again. */
record Discard(LogEvent truncation) implements Resolution {}

/** The follower keeps its log and stops fetching, because it may have the last copy of committed records. */
record LeaderLacksCommittedRecords() implements Resolution {}

/** The leader's offsets give no reason to change the log, so the follower retries its fetch. */
record FetchAgain() implements Resolution {}
}

  private final FollowerIdentity who;
  private final LogWriter writer;
  private final FollowerHighWatermark highWatermark;

  /**
   * The leader epoch of the last unclean election. The controller quorum leaves the default, which
   * disables this check, because it has its own rule.
   */
  private int uncleanEpoch = Integer.MAX_VALUE;

  private boolean aheadOfLeader;

  DivergenceResolver(FollowerIdentity who, LogWriter writer, FollowerHighWatermark highWatermark) {
    this.who = who;
    this.writer = writer;
    this.highWatermark = highWatermark;
  }

  /** Forbids truncating committed records of this leader epoch or a later one. */
  void keepCommittedSince(int lastUncleanEpoch) {
    uncleanEpoch = lastUncleanEpoch;
  }

  /** Returns whether a truncation was rejected, because the leader lacks committed records. */
  boolean isAheadOfLeader() {
    return aheadOfLeader;
  }

  /**
   * Resolves a divergence that the leader has found.
   *
   * @param epoch the highest epoch that both logs may have in common
   * @param endOffset the end of that epoch in the leader's log
   */
Resolution diverged(int epoch, long endOffset, long leaderStart, ReplicaStep step) {
    LogState log = writer.log();
    boolean endsBefore = endOffset < log.startOffset();
    if (endsBefore || (endOffset <= leaderStart && log.startOffset() < leaderStart)) {
      // The common epoch ends before one of the logs starts, so they share no record.
      return restartAt(leaderStart, step);
    }
    return truncateTo(
        FollowerLogRules.cutAt(log, highWatermark.local(), epoch, endOffset), leaderStart, step);
  }

  /**
   * Compares the log with the leader's offsets, after the fetch offset was out of range.
   *
   */
Resolution outOfRange(OffsetsForLeaderEpochResponse leader, ReplicaStep step) {
    LogState log = writer.log();
    long leaderStart = leader.logStartOffset();
    if (leader.logEndOffset() < log.startOffset()
        || (log.epochs().isEmpty() && log.startOffset() != leaderStart)) {
      return restartAt(leaderStart, step);
    }
    if (leader.logEndOffset() < log.endOffset() && leader.endOffset() >= 0) {
      // The end of an epoch is always the end of a batch. The leader's log end may be inside a
      // batch of this log.
      return diverged(leader.epoch(), leader.endOffset(), leaderStart, step);
    }
    if (leaderStart > log.endOffset()) {
      return restartAt(leaderStart, step);
    }
    if (leader.endOffset() < 0 && !log.epochs().isEmpty()) {
      // The leader never had this log's last epoch, so it has none of that epoch's records.
      List<LeaderEpochs.Entry> epochs = log.epochs().entries();
      long end = Math.max(log.startOffset(), epochs.get(epochs.size() - 1).startOffset());
      return truncateTo(end, leaderStart, step); }
return new Resolution.FetchAgain();
  }

  /** Decides to discard the records from this offset on, unless committed records must be kept. */
  private Resolution truncateTo(long end, long leaderStart, ReplicaStep step) {
    highWatermark.forgetLeader();
    if (refusesToLose(end, step)) {
      return new Resolution.LeaderLacksCommittedRecords();
    }
    LogState log = writer.log();
    reportTruncation(log, end, step);
    if (end < Math.max(log.transactions().undoableFrom(), log.localStartOffset())) {
      // An unclean election has removed committed transaction markers, or records in the object
      // store. The follower copies the whole log again, to learn which transactions are open.
      highWatermark.setLeader(leaderStart);
      return new Resolution.Discard(new LogRestarted(leaderStart));
    }
    return new Resolution.Discard(new LogTruncated(end));
  }

  /** Decides to continue with an empty log at this offset, unless committed records must be kept. */
  private Resolution restartAt(long offset, ReplicaStep step) {
    if (refusesToLose(offset, step)) {
      return new Resolution.LeaderLacksCommittedRecords();
    }
    highWatermark.setLeader(offset);
    LogState log = writer.log();
    step.add(
        Report.warning("restarting the log at offset %s to follow broker %s, which has none of the records in this log [%s, %s)"
                .formatted(offset, who.leader(), log.startOffset(), log.endOffset())));
    return new Resolution.Discard(new LogRestarted(offset));
  }

  /**
   * Returns whether discarding the records from this offset is forbidden, and warns if so. Only
   * an unclean election may lose committed records. Without one, the leader may run on an old copy
   * of its directory, and this log may hold the last copy of those records.
   */
  private boolean refusesToLose(long from, ReplicaStep step) {
    LogState log = writer.log();
    aheadOfLeader =
        Math.max(from, log.startOffset()) < highWatermark.local()
            && log.epochs().epochAt(highWatermark.local() - 1) >= uncleanEpoch;
    if (aheadOfLeader) {
      String message =
          "broker %s leads epoch %s, but lacks the committed records from offset %s to %s; its disk may have lost writes, or be an old copy. This replica keeps its log, and does not follow. See 'A leader lacks committed records' in docs/how-to/troubleshooting.md";
      step.add(
          Report.warning(message.formatted(who.leader(), who.leaderEpoch(), from, highWatermark.local())));
    }
    return aheadOfLeader;
  }

  /** Logs the truncation, as a warning if it loses committed records. */
  private void reportTruncation(LogState log, long end, ReplicaStep step) {
    if (end == log.endOffset()) {
      return;
    }
    long lost = Math.max(0, highWatermark.local() - end);
    String message = "truncating the log from offset %s to %s to follow broker %s in epoch %s".formatted(log.endOffset(), end, who.leader(), who.leaderEpoch());
if (lost > 0) { step.add(Report.warning(message + ": " + lost + " records below the high watermark are lost")); } else { step.add(Report.info(message)); }
  }
}
