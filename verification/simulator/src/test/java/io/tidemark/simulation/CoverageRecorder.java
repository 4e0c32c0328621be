package io.tidemark.simulation;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaInput.ResponseReceived;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.simulation.engine.CoverageCounters;

/**
 * Counts the protocol paths that a simulation has taken, such as each kind of truncation, vote and
 * error code, by observing the effects and responses of replicas and quorum members. The counts
 * show whether a run without violations has reached the difficult cases at all.
 */
final class CoverageRecorder {
  private static final ErrorCode[] ERRORS = ErrorCode.values();
  private static final String[] FETCH = names("fetch-");
  private static final String[] EPOCH_END = names("epoch-end-");
  private static final String[] CONFIRM_EPOCH = names("confirm-epoch-");
  private static final String[] WAKE_FOLLOWER = names("wake-follower-");
  private static final String[] PRODUCERS = names("fetch-producers-");
  private static final String[] PRODUCE = names("produce-");
  private static final String[] LIST = names("list-offsets-");
  private static final String[] DELETE = names("delete-records-");
  private static final String[] CONTROLLER = names("controller-");
  private static final String[] VOTE = names("vote-");

  private final CoverageCounters coverage;

  CoverageRecorder(Simulation sim) {
    coverage = sim.coverage;
  }

  private static String[] names(String prefix) {
    String[] names = new String[ERRORS.length];
    for (ErrorCode error : ERRORS) {
      names[error.ordinal()] = prefix + error;
    }
    return names;
  }

  void countReplicaEffect(SimulatedReplica replica, ReplicaInput input, ReplicaEffect effect) {
    if (effect instanceof Persist persist) {
      if (persist.event() instanceof LogTruncated truncation) {
        coverage.count(truncationCounter(replica, input, truncation));
      } else if (persist.event() instanceof LogRestarted) {
        coverage.count("truncation-restart");
      }
    } else if (effect instanceof Send send
        && send.request() instanceof FetchRequest fetch
        && fetch.fetcher() instanceof Fetcher.Follower follower) {
      if (follower.ackOffset() < fetch.fetchOffset()) {
        coverage.count("fetch-ahead-of-disk");
      }
      if (follower.offsetsOnly()) {
        coverage.count("fetch-of-leader-end-only");
      }
    }
  }

  private static String truncationCounter(
      SimulatedReplica replica, ReplicaInput input, LogTruncated truncation) {
    if (truncation.endOffset() == replica.log.state().endOffset()) {
      return "truncation-of-epochs-only";
    }
    return input instanceof ResponseReceived received
            && received.response() instanceof OffsetsForLeaderEpochResponse
        ? "truncation-to-leader-end"
        : "truncation-at-divergence";
  }

  void countQuorumEffect(QuorumEffect effect) {
    if (effect instanceof QuorumEffect.SendVoteRequest vote) {
      coverage.count(vote.request().preVote() ? "quorum-pre-vote" : "quorum-vote");
    } else if (effect instanceof QuorumEffect.BecameLeader) {
      coverage.count("quorum-led");
    } else if (effect instanceof QuorumEffect.LostLeadership) {
      coverage.count("quorum-leadership-lost");
    } else if (effect instanceof QuorumEffect.SendEndEpoch) {
      coverage.count("quorum-resigned");
    } else if (effect instanceof QuorumEffect.SnapshotLoaded) {
      coverage.count("quorum-snapshot-loaded");
    } else if (effect instanceof QuorumEffect.RespondToVoterChange change) {
      coverage.count("voter-change-" + change.error());
    } else if (effect instanceof QuorumEffect.Replicate replicate
        && replicate.effect() instanceof Persist persist
        && persist.event() instanceof LogTruncated) {
      coverage.count("quorum-truncation");
    }
  }

  void countResponse(Object response) {
    if (response instanceof FetchResponse fetch) {
      coverage.count(
          fetch.diverging() == null ? FETCH[fetch.error().ordinal()] : "fetch-diverging");
    } else if (response instanceof ProduceResponse produce) {
      coverage.count(PRODUCE[produce.error().ordinal()]);
    } else if (response instanceof OffsetsForLeaderEpochResponse end) {
      coverage.count(EPOCH_END[end.error().ordinal()]);
    } else if (response instanceof ConfirmEpochResponse confirmation) {
      coverage.count(CONFIRM_EPOCH[confirmation.error().ordinal()]);
    } else if (response instanceof WakeFollowerResponse wakeUp) {
      coverage.count(WAKE_FOLLOWER[wakeUp.error().ordinal()]);
    } else if (response instanceof FetchProducersResponse producers) {
      coverage.count(PRODUCERS[producers.error().ordinal()]);
    } else if (response instanceof ListOffsetsResponse list) {
      coverage.count(LIST[list.error().ordinal()]);
    } else if (response instanceof DeleteRecordsResponse deletion) {
      coverage.count(DELETE[deletion.error().ordinal()]);
    } else if (response instanceof VoteResponse vote) {
      coverage.count(
          vote.error() == ErrorCode.NONE
              ? (vote.preVote() ? "pre-vote-" : "vote-") + (vote.granted() ? "granted" : "refused")
              : VOTE[vote.error().ordinal()]);
    } else if (response instanceof ControllerResponse controller) {
      coverage.count(CONTROLLER[controller.error().ordinal()]);
    }
  }
}
