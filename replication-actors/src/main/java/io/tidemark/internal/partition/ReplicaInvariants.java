package io.tidemark.internal.partition;

import static io.tidemark.internal.invariant.Invariant.NEW_ROLE_COMMITS_NOTHING;
import static io.tidemark.internal.invariant.Invariant.TRUNCATION_KEEPS_COMMITTED_RECORDS;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import org.jspecify.annotations.Nullable;

/**
 * Checks a partition replica at the end of each step, before any effect of that step is executed. A
 * miscalculation then stops this replica instead of losing acknowledged records.
 */
final class ReplicaInvariants {
  private @Nullable ReplicaRole previousRole;
  private long previousHighWatermark;

  /** The checks for the current leader epoch; null unless this replica leads. */
  private @Nullable PartitionLeaderInvariants leaderInvariants;

  /**
   * Checks the replica's state, and the effects of the input that it has just handled.
   *
   * @param uncleanEpoch the leader epoch of the partition's last unclean election
   */
  void checkStep(
      ReplicaRole role, long highWatermark, int uncleanEpoch, LogState log, ReplicaStep step) {
    if (role != previousRole) {
      beginRole(role, highWatermark, log);
    }
    if (leaderInvariants != null) {
      leaderInvariants.checkStep(log, step.effects());
    }
    if (role instanceof PartitionFollowerRole followerRole) {
      followerRole.follower().checkInvariants(step);
      for (int i = 0; i < step.effects().size(); i++) {
        if (step.effects().get(i) instanceof ReplicaEffect.Persist persist) {
          checkFollowerWrite(persist.event(), log, highWatermark, uncleanEpoch);
        }
      }
    }
    previousRole = role;
    previousHighWatermark = highWatermark;
  }

  /**
   * Checks that a change of role has not raised the high watermark, and starts the checks for the
   * new role.
   */
  private void beginRole(ReplicaRole role, long highWatermark, LogState log) {
    long stored = Math.max(log.highWatermark(), log.compaction().highWatermark());
    NEW_ROLE_COMMITS_NOTHING.check(
        highWatermark <= Math.max(previousHighWatermark, stored),
        "high watermark %s, but %s in the previous role and %s in the log",
        highWatermark,
        previousHighWatermark,
        stored);
    leaderInvariants =
        role instanceof PartitionLeaderRole leaderRole
            ? new PartitionLeaderInvariants(leaderRole, log)
            : null;
  }

  /** Checks that a follower's write discards committed records only after an unclean election. */
  private static void checkFollowerWrite(
      LogEvent event, LogState log, long highWatermark, int uncleanEpoch) {
    long lostFrom = Math.max(log.startOffset(), firstLostOffset(event, log, highWatermark));
    if (lostFrom < highWatermark) {
      // An unclean election may have given up records that were committed before it.
      TRUNCATION_KEEPS_COMMITTED_RECORDS.check(
          log.epochs().epochAt(highWatermark - 1) < uncleanEpoch,
          "truncating to offset %s, high watermark %s, last unclean election in epoch %s",
          lostFrom,
          highWatermark,
          uncleanEpoch);
    }
  }

  /** Returns the offset from which the event gives up records, or else the log end offset. */
  private static long firstLostOffset(LogEvent event, LogState log, long highWatermark) {
    if (event instanceof LogEvent.LogTruncated truncated) {
      return truncated.endOffset();
    }
    if (event instanceof LogEvent.LogRestarted restarted) {
      // In these two cases, the follower empties its log only to copy it from the leader again.
      boolean copiesCompactedLog = restarted.cleanedHighWatermark() > log.endOffset();
      boolean rebuildsTransactions = highWatermark < log.transactions().undoableFrom();
      return copiesCompactedLog || rebuildsTransactions ? log.endOffset() : restarted.startOffset();
    }
    return log.endOffset();
  }
}
