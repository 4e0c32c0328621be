package io.tidemark.internal.quorum;

import static io.tidemark.internal.invariant.Invariant.COMMIT_NEEDS_MAJORITY;
import static io.tidemark.internal.invariant.Invariant.COMMIT_NEEDS_RECORD_OF_OWN_EPOCH;
import static io.tidemark.internal.invariant.Invariant.NEW_ROLE_COMMITS_NOTHING;
import static io.tidemark.internal.invariant.Invariant.ONLY_FOLLOWERS_TRUNCATE;
import static io.tidemark.internal.invariant.Invariant.TRUNCATION_KEEPS_COMMITTED_RECORDS;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.quorum.leader.QuorumLeader;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.leader.LeaderInvariants;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks a member of the controller quorum before its effects are executed: what it commits, what
 * it truncates and, through {@link ElectionInvariants}, how it votes.
 *
 * <p>One step may process many queued inputs, and change the role or the voters in between. The
 * checks therefore run after each input rather than at the end of the step.
 */
final class RaftInvariants {
  private final int self;
  private final RoleTransitions roles;
  private final ElectionInvariants elections;
  private @Nullable QuorumLeader leader;
  private @Nullable QuorumFollower follower;
  private long epochStartOffset;
  private long leaderHighWatermark;
  private long committedBeforeFollowing;

  /** The highest high watermark in any role, or in the log. */
  private long highestCommitted;

  RaftInvariants(QuorumMember member, RoleTransitions roles) {
    this.self = member.brokerId();
    this.roles = roles;
    this.elections = new ElectionInvariants(member);
  }

  /** Checks the state after an input, and the effects from the index {@code firstEffect} on. */
  void checkInput(QuorumInput input, List<QuorumEffect> effects, int firstEffect) {
    LogState log = roles.log();
    elections.observe(input, log);
    elections.checkState(roles.voteStore.vote(), roles.state() == QuorumState.LEADER, log);
    observeRole(log);
    if (leader != null) {
      checkLeader(leader, log);
    }
    for (int i = firstEffect; i < effects.size(); i++) {
      elections.checkEffect(effects.get(i), log);
      if (effects.get(i) instanceof QuorumEffect.Replicate replicate
          && replicate.effect() instanceof ReplicaEffect.Persist persist) {
        checkWrite(persist.event());
      }
    }
  }

  /**
   * Records the member's current role, and checks the high watermark with which a new role starts.
   */
  private void observeRole(LogState log) {
    highestCommitted = Math.max(highestCommitted, log.highWatermark());
    if (roles.leaderRole() != null && roles.leaderRole() != leader) {
      epochStartOffset = log.endOffset();
      leaderHighWatermark = roles.leaderRole().highWatermark();
      checkInheritedHighWatermark(leaderHighWatermark);
    }
    if (roles.followerRole() != null && roles.followerRole() != follower) {
      committedBeforeFollowing = roles.followerRole().highWatermark();
      checkInheritedHighWatermark(committedBeforeFollowing);
    }
    leader = roles.leaderRole();
    follower = roles.followerRole();
    if (follower != null) {
      highestCommitted = Math.max(highestCommitted, follower.highWatermark());
    }
  }

  private void checkInheritedHighWatermark(long highWatermark) {
    NEW_ROLE_COMMITS_NOTHING.check(
        highWatermark <= highestCommitted,
        "high watermark %s, but %s before this role",
        highWatermark,
        highestCommitted);
  }

  /**
   * Checks that the leader commits only what a majority has flushed, together with the first record
   * of its epoch.
   */
  private void checkLeader(QuorumLeader leader, LogState log) {
    long highWatermark = leader.highWatermark();
    LeaderInvariants.checkHighWatermark(leaderHighWatermark, highWatermark, log);
    if (highWatermark > leaderHighWatermark) {
      List<Voter> voters = leader.voters().list();
      int copies = countCopies(leader, voters, highWatermark, log);
      COMMIT_NEEDS_MAJORITY.check(
          2 * copies > voters.size(),
          "high watermark %s, which %s of %s voters have reached",
          highWatermark,
          copies,
          voters.size());
      // The high watermark itself may stop before that record, if the followers have flushed it
      // while this leader is still writing it.
      int copiesOfFirstRecord = countCopies(leader, voters, epochStartOffset + 1, log);
      COMMIT_NEEDS_RECORD_OF_OWN_EPOCH.check(
          2 * copiesOfFirstRecord > voters.size(),
          "%s of %s voters have the epoch's first record at offset %s",
          copiesOfFirstRecord,
          voters.size(),
          epochStartOffset);
    }
    leaderHighWatermark = highWatermark;
    highestCommitted = Math.max(highestCommitted, highWatermark);
  }

  /** Counts the voters that have flushed all records below {@code endOffset}. */
  private int countCopies(QuorumLeader leader, List<Voter> voters, long endOffset, LogState log) {
    int copies = 0;
    for (Voter voter : voters) {
      long flushed = voter.id() == self ? log.endOffset() : leader.flushedOffsetOf(voter);
      if (flushed >= endOffset) {
        copies++;
      }
    }
    return copies;
  }

  private void checkWrite(LogEvent event) {
    if (event instanceof LogEvent.LogTruncated truncated) {
      checkTruncation(truncated.endOffset());
    }
    if (event instanceof LogEvent.SnapshotInstalled installed) {
      checkTruncation(installed.snapshot().endOffset());
    }
  }

  private void checkTruncation(long endOffset) {
    ONLY_FOLLOWERS_TRUNCATE.check(
        follower != null, "truncating to offset %s as %s", endOffset, roles.state());
    if (follower != null) {
      long committed = Math.max(committedBeforeFollowing, follower.highWatermark());
      TRUNCATION_KEEPS_COMMITTED_RECORDS.check(
          endOffset >= committed,
          "truncating to offset %s, high watermark %s",
          endOffset,
          committed);
    }
  }
}
