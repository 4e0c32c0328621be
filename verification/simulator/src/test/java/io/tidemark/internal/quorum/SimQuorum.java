package io.tidemark.internal.quorum;

import io.tidemark.internal.quorum.leader.MajorityCommitRule;
import io.tidemark.internal.quorum.leader.VoterLivenessTracker;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.replication.leader.CommitRule;

/**
 * Builds members of the controller quorum that each have one deliberate bug, to show that the
 * simulator's checks detect such bugs. It lives in this package because the bugs override
 * package-private methods.
 */
public final class SimQuorum {
  private SimQuorum() {}

  /**
   * Commits records of earlier epochs as soon as a majority has them (figure 8 of the Raft paper).
   */
  public static QuorumCore committingPreviousEpochs(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          CommitRule commitRule() {
            return new MajorityCommitRule(me.self(), () -> voters, -1);
          }
        };
    return new QuorumCore(me, settings, roles);
  }

  /** Stops standing for election once removed, although it may have the only log that can win. */
  public static QuorumCore standingDownWhenRemoved(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          boolean mayBeElected() {
            return isVoter();
          }
        };
    return new QuorumCore(me, settings, roles);
  }

  /** Counts unreachable voters as alive when it checks whether a voter change leaves a majority. */
  public static QuorumCore takingAllForLiving(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          VoterLivenessTracker contact(long now) {
            return new VoterLivenessTracker(me.self(), settings, now) {
              @Override
              public boolean isSilent(int voter, long at) {
                return false;
              }
            };
          }
        };
    return new QuorumCore(me, settings, roles);
  }

  /** Never resigns as leader because of a slow or hanging disk. */
  public static QuorumCore leadingWithAnyDisk(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          void resignForDisk(String problem, QuorumStep step) {}
        };
    return new QuorumCore(me, settings, roles);
  }

  /** Gives an election no more time when disks are slow. */
  public static QuorumCore electingInFixedTime(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          long electionDeadline(QuorumStep step) {
            return super.electionDeadline(step) - voteStore.slowDiskNanos();
          }
        };
    return new QuorumCore(me, settings, roles);
  }

  /** Adopts any epoch that a message names, even one that no election can have reached. */
  public static QuorumCore believingAnyEpoch(QuorumMember me, QuorumSettings settings) {
    RoleTransitions roles =
        new RoleTransitions(me, settings) {
          @Override
          boolean isReachable(int named, QuorumStep step) {
            return true;
          }
        };
    return new QuorumCore(me, settings, roles);
  }
}
