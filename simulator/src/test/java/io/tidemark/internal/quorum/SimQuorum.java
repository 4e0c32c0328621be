package io.tidemark.internal.quorum;

import io.tidemark.internal.quorum.leader.MajorityCommitRule;
import io.tidemark.internal.quorum.leader.VoterLivenessTracker;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.replication.leader.CommitRule;

/** Builds quorum members with a mistake, for a shell outside of this package. */
public final class SimQuorum {
  private SimQuorum() {}

  /** Counts a majority of any epoch's records (Raft's figure 8). */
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

  /** Forgets that its own log may be the only one that can win. */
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

  /** Leaves nobody out when it asks whether a change leaves a majority. */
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

  /** Leads on, however long its disk takes. */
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

  /** Goes to any epoch that it learns of. */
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
