package io.tidemark.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.ListOffsetsRequest;
import io.tidemark.protocol.ListOffsetsResponse;
import io.tidemark.protocol.OffsetsForLeaderEpochRequest;
import io.tidemark.protocol.OffsetsForLeaderEpochResponse;
import io.tidemark.replica.ReplicaEffect.ForgetPeer;
import io.tidemark.replica.ReplicaEffect.Send;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the latest offset safely. A leader that is cut off from the others may not know that a new
 * leader has committed more records. So before it answers, it asks all replicas that may have
 * become leader whether they are still in its epoch (Raft thesis §6.4, with the in-sync replicas
 * instead of the majority).
 *
 * <p>Invariant: a round of questions is valid only for requests that arrived before it began. There
 * is one round at a time, which covers all waiting requests.
 */
final class ConfirmedOffsets {
  static final int MAX_WAITING = 1_000;

  private record Waiting(long token, ListOffsetsRequest request) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final ReplicaSettings settings;
  private final List<Waiting> waiting = new ArrayList<>();

  /**
   * How many of the waiting requests the current round covers, counted from the first; 0 when there
   * is no round.
   */
  private int covered;

  /** The replicas that have not confirmed in this round, by request ID. */
  private final Map<Long, Integer> questions = new LinkedHashMap<>();

  private long requestId;
  private long askAgainAt;
  private long giveUpAt;

  /**
   * @param firstRequestId higher than all earlier request IDs of this replica
   */
  ConfirmedOffsets(
      LeaderCore leader, InSyncReplicas isr, ReplicaSettings settings, long firstRequestId) {
    this.leader = leader;
    this.isr = isr;
    this.settings = settings;
    this.requestId = firstRequestId;
  }

  void list(long token, ListOffsetsRequest request, Step step) {
    if (waiting.size() >= MAX_WAITING) {
      fail(new Waiting(token, request), ErrorCode.REQUEST_TIMED_OUT, step);
      return;
    }
    waiting.add(new Waiting(token, request));
    next(step);
  }

  private void next(Step step) {
    if (covered > 0 || waiting.isEmpty()) {
      return;
    }
    covered = waiting.size();
    isr.electable().forEach(replica -> questions.put(++requestId, replica));
    giveUpAt = step.now() + settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;
    ask(step);
    settle(step);
  }

  private void ask(Step step) {
    askAgainAt = step.now() + settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS / 4;
    OffsetsForLeaderEpochRequest question =
        new OffsetsForLeaderEpochRequest(isr.view().partition(), leader.epoch(), leader.epoch());
    questions.forEach((id, replica) -> step.add(new Send(id, replica, question)));
  }

  /**
   * Handles an answer. A follower of this epoch confirms by answering that it is not the leader. A
   * replica with a newer epoch answers that this epoch is fenced. In all other cases the question
   * is repeated: the replica may have just started, and may have been the leader since.
   */
  void answered(long id, OffsetsForLeaderEpochResponse response, Step step) {
    if (!questions.containsKey(id)) {
      return;
    }
    if (response.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER) {
      questions.remove(id);
      settle(step);
    } else if (response.error() == ErrorCode.FENCED_LEADER_EPOCH) {
      end(ErrorCode.NOT_LEADER_OR_FOLLOWER, step);
    }
  }

  private void settle(Step step) {
    if (covered > 0 && questions.isEmpty()) {
      takeCovered().forEach(each -> leader.listOffsets(each.token(), each.request(), step));
      next(step);
    }
  }

  private List<Waiting> takeCovered() {
    List<Waiting> first = waiting.subList(0, covered);
    List<Waiting> taken = List.copyOf(first);
    first.clear();
    covered = 0;
    questions.clear();
    return taken;
  }

  /** A replica that can no longer lead, by a decision of this epoch, need not confirm. */
  void membersChanged(Step step) {
    questions.values().retainAll(isr.electable());
    settle(step);
  }

  void timePassed(Step step) {
    if (covered > 0 && step.now() >= giveUpAt) {
      takeCovered().forEach(each -> fail(each, ErrorCode.OFFSET_NOT_AVAILABLE, step));
      next(step);
    } else if (covered > 0 && step.now() >= askAgainAt) {
      questions.values().forEach(replica -> step.add(new ForgetPeer(replica)));
      ask(step);
    }
  }

  long nextDeadline() {
    return covered == 0 ? Long.MAX_VALUE : Math.min(askAgainAt, giveUpAt);
  }

  /** All lower IDs are already used. */
  long nextRequestId() {
    return requestId + 1;
  }

  void end(ErrorCode error, Step step) {
    waiting.forEach(each -> fail(each, error, step));
    waiting.clear();
    questions.clear();
    covered = 0;
  }

  private void fail(Waiting each, ErrorCode error, Step step) {
    step.answer(each.token(), ListOffsetsResponse.failed(error, leader.currentLeader()));
  }
}
