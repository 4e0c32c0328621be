package io.tidemark.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.OffsetsForLeaderEpochRequest;
import io.tidemark.protocol.OffsetsForLeaderEpochResponse;
import io.tidemark.replication.LeaderCore;
import io.tidemark.replication.PauseAwareTimer;
import io.tidemark.replication.ReplicaEffect.Send;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import io.tidemark.retry.RequestIds;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Confirms the leadership before a client learns where the log ends. A leader that is cut off from
 * the others may not know that a new leader has committed more records. So before it answers, it
 * asks all replicas that may have become leader whether they are still in its epoch (Raft thesis
 * §6.4, with the in-sync replicas instead of the majority).
 *
 * <p>Invariant: a round of questions is valid only for requests that arrived before it began. There
 * is one round at a time, which covers all waiting requests.
 */
final class LeadershipCheck {
  static final int MAX_WAITING = 1_000;

  private record Waiting(ReplicaInput.Asked ask, Consumer<Step> answer) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final SlowFollowers slow;
  private final ReplicaSettings settings;
  private final List<Waiting> waiting = new ArrayList<>();

  /**
   * How many of the waiting requests the current round covers, counted from the first; 0 when there
   * is no round.
   */
  private int covered;

  /** The replicas that have not confirmed in this round, by request ID. */
  private final Map<Long, Integer> questions = new LinkedHashMap<>();

  private final RequestIds ids;
  private final PauseAwareTimer silence = new PauseAwareTimer();
  private boolean overdue;
  private long askAgainAt;
  private long expiresAt;

  LeadershipCheck(
      LeaderCore leader,
      InSyncReplicas isr,
      SlowFollowers slow,
      ReplicaSettings settings,
      RequestIds ids) {
    this.leader = leader;
    this.isr = isr;
    this.slow = slow;
    this.settings = settings;
    this.ids = ids;
  }

  /** Runs {@code answer} when the leadership is confirmed, and refuses the request otherwise. */
  void confirm(ReplicaInput.Asked ask, Consumer<Step> answer, Step step) {
    if (waiting.size() >= MAX_WAITING) {
      fail(new Waiting(ask, answer), ErrorCode.REQUEST_TIMED_OUT, step);
      return;
    }
    waiting.add(new Waiting(ask, answer));
    next(step);
  }

  private void next(Step step) {
    if (covered > 0 || waiting.isEmpty()) {
      return;
    }
    covered = waiting.size();
    isr.electable().forEach(replica -> questions.put(ids.next(), replica));
    silence.start(step.now());
    checkSilence(step);
    expiresAt = step.now() + settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;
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
      takeCovered().forEach(each -> each.answer().accept(step));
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
    if (covered > 0 && step.now() >= expiresAt) {
      takeCovered().forEach(each -> fail(each, ErrorCode.OFFSET_NOT_AVAILABLE, step));
      next(step);
    } else if (covered > 0) {
      checkSilence(step);
      if (step.now() >= askAgainAt) {
        ask(step);
      }
    }
  }

  private void checkSilence(Step step) {
    overdue =
        silence.isOver(settings.slowFollowerTimeMaxMs() * ReplicaSettings.NANOS_PER_MS, step.now());
    if (overdue) {
      slow.maybeRemoveSilent(questions.values(), leader, step);
    }
  }

  long nextDeadline() {
    long next = overdue ? askAgainAt : Math.min(askAgainAt, silence.nextLook());
    return covered == 0 ? Long.MAX_VALUE : Math.min(next, expiresAt);
  }

  void end(ErrorCode error, Step step) {
    waiting.forEach(each -> fail(each, error, step));
    waiting.clear();
    questions.clear();
    covered = 0;
  }

  private void fail(Waiting each, ErrorCode error, Step step) {
    step.answer(
        each.ask().token(),
        each.ask()
            .request()
            .refused(error, leader.currentLeader(), "the leadership is not confirmed"));
  }
}
