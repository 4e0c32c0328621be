package io.tidemark.simulation.mutant;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.Diverging;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaInput.Answered;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedReplica;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Deliberate bugs in where a follower truncates its log and which fetch responses it trusts,
 * including two that Kafka once had. Tests enable one {@link Mutant} at a time, to prove that the
 * simulator detects it.
 */
final class FollowerMutants {
  private FollowerMutants() {}

  private static boolean isFetch(ReplicaEffect effect) {
    return effect instanceof Send send && send.request() instanceof FetchRequest;
  }

  private static Send withoutLastEpoch(Send send) {
    return new Send(
        send.requestId(),
        send.to(),
        MutatedRequests.withoutLastEpoch((FetchRequest) send.request()));
  }

  /** Before KIP-101: a new follower truncates its log to its high watermark. */
  static final class HighWatermarkTruncation extends MutationPoints {
    private final Map<SimulatedReplica, Integer> epochs = new IdentityHashMap<>();

    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (!(effect instanceof Send send) || !isFetch(effect)) {
        super.effect(replica, effect);
        return;
      }
      int epoch = send.request().leaderEpoch();
      Integer before = epochs.put(replica, epoch);
      if (before != null && before == epoch) {
        super.effect(replica, withoutLastEpoch(send));
        return;
      }
      LogState log = replica.log.state();
      long highWatermark = replica.core().highWatermark();
      replica.step(
          new Answered(
              send.requestId(),
              FetchResponse.of(highWatermark, log.startOffset(), send.to(), epoch)
                  .divergingAt(log.lastEpoch(), highWatermark)));
    }
  }

  /** Between KIP-101 and KIP-279: the leader's answer is taken without a look at the own epochs. */
  static final class NaiveEpochLookup extends MutationPoints {
    private final Map<SimulatedReplica, Integer> epochs = new IdentityHashMap<>();
    private Diverging diverging;

    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      diverging =
          input instanceof Answered answered && answered.response() instanceof FetchResponse fetched
              ? fetched.diverging()
              : null;
      super.input(replica, input);
      diverging = null;
    }

    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (effect instanceof Persist persist
          && persist.event() instanceof LogTruncated
          && diverging != null) {
        LogState log = replica.log.state();
        long end = Math.max(log.startOffset(), Math.min(diverging.endOffset(), log.endOffset()));
        super.effect(replica, new Persist(new LogTruncated(end)));
      } else if (effect instanceof Send send && isFetch(effect)) {
        int epoch = send.request().leaderEpoch();
        Integer before = epochs.put(replica, epoch);
        boolean first = before == null || before != epoch;
        super.effect(replica, first ? send : withoutLastEpoch(send));
      } else {
        super.effect(replica, effect);
      }
    }
  }

  /** Any answer counts as the one to the request under way. */
  static final class AcceptLateFetchResponse extends MutationPoints {
    private final Map<SimulatedReplica, Long> latest = new IdentityHashMap<>();

    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (effect instanceof Send send && isFetch(effect)) {
        latest.put(replica, send.requestId());
      }
      super.effect(replica, effect);
    }

    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      Long id = latest.get(replica);
      super.input(
          replica,
          input instanceof Answered answered
                  && answered.response() instanceof FetchResponse
                  && id != null
              ? new Answered(id, answered.response())
              : input);
    }
  }

  /** A follower adopts the high watermark of a response that tells it to truncate its log. */
  static final class HighWatermarkFromDivergingResponse extends MutationPoints {
    private final Map<SimulatedReplica, Long> latest = new IdentityHashMap<>();
    private boolean holdFetch;

    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (effect instanceof Send send && isFetch(effect)) {
        latest.put(replica, send.requestId());
        if (holdFetch) {
          return;
        }
      }
      super.effect(replica, effect);
    }

    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (input instanceof Answered answered
          && answered.response() instanceof FetchResponse response
          && response.error() == ErrorCode.NONE
          && response.diverging() != null
          && latest.getOrDefault(replica, -1L) == answered.requestId()) {
        FetchResponse.CurrentLeader leader = response.currentLeader();
        holdFetch = true;
        replica.step(
            new Answered(
                answered.requestId(),
                FetchResponse.of(
                    response.highWatermark(),
                    response.logStartOffset(),
                    leader.leaderId(),
                    leader.leaderEpoch())));
        holdFetch = false;
        replica.step(new Answered(latest.get(replica), response));
        return;
      }
      super.input(replica, input);
    }
  }
}
