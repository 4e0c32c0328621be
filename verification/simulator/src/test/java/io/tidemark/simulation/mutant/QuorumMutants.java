package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.QuorumLogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.SimQuorum;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.simulation.MutationPoints;

/**
 * Deliberate bugs in the controller quorum's elections, commit rule and voter changes. Tests enable
 * one {@link Mutant} at a time, to prove that the simulator detects it.
 */
final class QuorumMutants {
  private QuorumMutants() {}

  static final class CommitPreviousEpoch extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.committingPreviousEpochs(member, settings);
    }
  }

  /** A voter does not stand any more as soon as its removal is in its log. */
  static final class RemovedVoterStandsDown extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.standingDownWhenRemoved(member, settings);
    }
  }

  /** A leader removes voters without a look at who is left. */
  static final class RemovalWithoutMajority extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.takingAllForLiving(member, settings);
    }
  }

  /** An epoch counts because somebody names it. */
  static final class AnyEpochAccepted extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.believingAnyEpoch(member, settings);
    }
  }

  /** Behind a snapshot a log without records has no epoch. */
  static final class SnapshotEpochForgotten extends MutationPoints {
    @Override
    public LogState metadata(LogState log) {
      if (!log.isEmpty()) {
        return log;
      }
      QuorumLogState quorum = log.quorum();
      return new LogState(
          log.sequenceNr(),
          log.startOffset(),
          log.endOffset(),
          log.highWatermark(),
          log.bytes(),
          LeaderEpochs.EMPTY,
          log.producers(),
          new QuorumLogState(quorum.vote(), quorum.voterSets(), quorum.snapshot(), -1),
          log.layout(),
          log.cleaning());
    }
  }
}
