package io.tidemark.simulation;

import io.tidemark.log.LeaderEpochs;
import io.tidemark.log.LogState;
import io.tidemark.log.QuorumLogState;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.QuorumSettings;
import io.tidemark.quorum.SimQuorum;

/** How a member of the controller quorum can go wrong. */
final class QuorumMutants {
  private QuorumMutants() {}

  static final class CommitPreviousEpoch extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.committingPreviousEpochs(member, settings);
    }
  }

  /** A voter does not stand any more as soon as its removal is in its log. */
  static final class RemovedVoterStandsDown extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.standingDownWhenRemoved(member, settings);
    }
  }

  /** A leader removes voters without a look at who is left. */
  static final class RemovalWithoutMajority extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.takingAllForLiving(member, settings);
    }
  }

  /** An epoch counts because somebody names it. */
  static final class AnyEpochAccepted extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.believingAnyEpoch(member, settings);
    }
  }

  /** Behind a snapshot a log without records has no epoch. */
  static final class SnapshotEpochForgotten extends Rules {
    @Override
    LogState metadata(LogState log) {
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
