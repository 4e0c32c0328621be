package io.tidemark.internal.replica.leader;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.PauseAwareTimer;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RoundPacer;
import io.tidemark.internal.retry.RoundPacerSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Confirms that a partition's leader has not been replaced before it tells a client where the log
 * ends.
 *
 * <p>During a network partition, a new leader may have committed more records, and the old leader's response would cause a stale read. The leader therefore asks every replica that could have been
 * elected, namely the in-sync and the eligible leader replicas (KIP-966), whether it is still in
 * this leader epoch. This is Raft's read index (thesis §6.4), with the electable replicas in place
 * of a majority. Asking all these replicas once is called a round, and the waiting requests share a
 * round.
 *
 * <p>Invariant: a round counts only for requests that arrived before it began. A replica's
 * confirmation therefore also counts for earlier rounds that are still in flight, but not for later
 * rounds (rule M25 in docs/internals/protocol.md).
 */
public final class LeadershipCheck {
  static final int MAX_WAITING = 1_000;

  private record Waiting(ReplicaInput.Asked ask, Consumer<ReplicaStep> answer) {
    /** Returns whether this is a standby's latency probe, for which no client waits. */
    boolean isProbe() {
      return ask.request() instanceof ListOffsetsRequest lookup && lookup.latencyProbe();
    }
  }

  /**
   * One attempt to have the epoch confirmed by all electable replicas.
   *
   * @param covered the client requests that wait for this round
   * @param questions the replicas that have not confirmed, by request ID
   */
  private record Round(long startedAt, List<Waiting> covered, Map<Long, Integer> questions) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final SlowFollowerDetector slowFollowers;
  private final ReplicaSettings settings;
  private final RoundPacer pacer = new RoundPacer(RoundPacerSettings.DEFAULT);

  /** The requests for the next round. */
  private final List<Waiting> waiting = new ArrayList<>();

  /** The rounds in flight, oldest first. Timeouts and retries apply only to the oldest. */
  private final Deque<Round> rounds = new ArrayDeque<>();

  /** The total number of requests that wait for the rounds in flight. */
  private int covered;

  private long nextRoundAt = NEVER;

  /** The replicas that have fetched in this epoch, and are therefore able to confirm it. */
  private final Set<Integer> following = new HashSet<>();

  private final long epochStartedAt;
  private final RequestIdGenerator ids;
  private final PauseAwareTimer silence = new PauseAwareTimer();
  private boolean overdue;
  private long askAgainAt;
  private long expiresAt;

  public LeadershipCheck(
      LeaderCore leader,
      InSyncReplicas isr,
      SlowFollowerDetector slowFollowers,
      ReplicaSettings settings,
      RequestIdGenerator ids,
      long epochStartedAt) {
    this.leader = leader;
    this.isr = isr;
    this.slowFollowers = slowFollowers;
    this.settings = settings;
    this.ids = ids;
    this.epochStartedAt = epochStartedAt;
  }

  /** Runs {@code answer} when the leadership is confirmed, and rejects the request otherwise. */
  public void confirm(ReplicaInput.Asked ask, Consumer<ReplicaStep> answer, ReplicaStep step) {
    if (covered + waiting.size() >= MAX_WAITING) {
      fail(new Waiting(ask, answer), ErrorCode.REQUEST_TIMED_OUT, step);
      return;
    }
    if (covered > 0 && hasOnlyProbes()) {
      // Only latency probes have waited so far, so the timeouts start again for this request.
      timeOldest(step);
      expiresAt = step.now() + timeoutNanos();
    }
    waiting.add(new Waiting(ask, answer));
    maybeStartRound(step);
  }

  /** Returns whether all waiting requests only measure latency, so that no client is being delayed. */
  private boolean hasOnlyProbes() {
    return rounds.stream().allMatch(it -> it.covered().stream().allMatch(Waiting::isProbe))
        && waiting.stream().allMatch(Waiting::isProbe);
  }

  /** Starts a round for the waiting requests, unless the pacer postpones it so that more requests can share it. */
  private void maybeStartRound(ReplicaStep step) {
    boolean starts = !waiting.isEmpty() && pacer.tryStart(0, false, step.now());
    nextRoundAt = pacer.nextDeadline(step.now());
    if (!starts) {
      return;
    }
    Round round = new Round(step.now(), List.copyOf(waiting), new LinkedHashMap<>());
    covered += waiting.size();
    waiting.clear();
    isr.electable().forEach(replica -> round.questions().put(ids.next(), replica));
    rounds.add(round);
    if (rounds.size() == 1) {
      timeOldest(step);
    }
    ask(round, step);
    completeConfirmedRounds(step);
  }

  /** Starts the timers that retry and expire the oldest round, and that detect its silent followers. */
  private void timeOldest(ReplicaStep step) {
    if (!rounds.isEmpty()) {
      silence.start(step.now());
      checkSilence(step);
      expiresAt = rounds.peek().startedAt() + timeoutNanos();
      askAgainAt = step.now() + timeoutNanos() / 4;
    }
  }

  private long timeoutNanos() {
    return MILLISECONDS.toNanos(settings.requestTimeoutMs());
  }

  /** Sends the round's request to each replica that has not confirmed the epoch yet. */
  private void ask(Round round, ReplicaStep step) {
    var request = new ConfirmEpochRequest(isr.view().partition(), leader.epoch());
    round.questions().forEach((id, replica) -> step.add(new Send(id, replica, request)));
  }

  /**
   * Handles a response. Only a positive response from the replica that was asked confirms the
   * epoch. If the replica knows a newer epoch, all waiting requests fail. In all other cases the
   * request is repeated: the replica may have just started, and may have been the leader since.
   */
  public void answered(long id, ConfirmEpochResponse response, ReplicaStep step) {
    for (Round round : rounds) {
Integer replica = round.questions().get(id);
if (replica != null) { handleResponseInRound(round, replica, response, step); return; }
}
}

private void handleResponseInRound(Round round, Integer replica, ConfirmEpochResponse response, ReplicaStep step) {
if (response.confirms(replica, leader.epoch())) {
round.questions().values().remove(replica);
// The earlier rounds began before this one, so the confirmation counts for them too.
      rounds.stream()
          .takeWhile(it -> it != round)
          .forEach(it -> it.questions().values().remove(replica));
      completeConfirmedRounds(step);
    } else if (response.error() == ErrorCode.FENCED_LEADER_EPOCH) {
      end(ErrorCode.NOT_LEADER_OR_FOLLOWER, step);
    }
  }

  /**
   * Repeats the requests for confirmation when a follower fetches for the first time in this epoch. It could not confirm an
   * epoch that it did not know yet, so the time until now does not count as silence.
   */
  public void fetched(int replica, ReplicaStep step) {
    if (following.add(replica) && covered > 0 && rounds.peek().questions().containsValue(replica)) {
      silence.start(step.now());
      checkSilence(step);
      rounds.forEach(round -> ask(round, step));
    }
  }

  /** Serves the requests of the rounds that all replicas have confirmed, and starts the next round if requests are waiting. */
  private void completeConfirmedRounds(ReplicaStep step) {
    while (!rounds.isEmpty() && rounds.peek().questions().isEmpty()) {
      pacer.ended(rounds.peek().startedAt(), 0, 0, step.now());
      takeOldest().forEach(each -> each.answer().accept(step));
      timeOldest(step);
    }
    maybeStartRound(step);
  }

  /** Removes the oldest round, and returns the requests that were waiting for it. */
  private List<Waiting> takeOldest() {
    covered -= rounds.peek().covered().size();
    return rounds.remove().covered();
  }

  private void failOldest(ErrorCode error, ReplicaStep step) {
    pacer.dropped(rounds.peek().startedAt());
    takeOldest().forEach(each -> fail(each, error, step));
  }

  /**
   * Stops waiting for confirmations from replicas that a metadata change within this epoch has made
   * unelectable.
   */
  public void membersChanged(ReplicaStep step) {
    rounds.forEach(it -> it.questions().values().retainAll(isr.electable()));
    completeConfirmedRounds(step);
  }

  /** Fails the oldest round if it has expired, or repeats its unconfirmed requests if a retry is due. */
  public void timePassed(ReplicaStep step) {
    if (covered > 0 && step.now() >= expiresAt) {
      failOldest(ErrorCode.OFFSET_NOT_AVAILABLE, step);
      timeOldest(step);
    } else if (covered > 0) {
      checkSilence(step);
      if (step.now() >= askAgainAt) {
        askAgainAt = step.now() + timeoutNanos() / 4;
        ask(rounds.peek(), step);
      }
    }
    completeConfirmedRounds(step);
  }

  /** Proposes removing followers from the ISR if they keep clients waiting by not responding to the oldest round. */
  private void checkSilence(ReplicaStep step) {
    overdue =
        silence.isOver(MILLISECONDS.toNanos(settings.slowFollowerTimeMaxMs()), step.now());
    Collection<Integer> silent = rounds.peek().questions().values();
    if (overdue && !hasOnlyProbes() && !mayStillBeStarting(silent, step.now())) {
      slowFollowers.maybeRemoveSilent(silent, leader, step);
    }
  }

  /**
   * Returns whether a silent follower may still be learning of this epoch or opening its log. It
   * gets one request timeout for that before it can be removed from the ISR.
   */
  private boolean mayStillBeStarting(Collection<Integer> replicas, long now) {
    return !following.containsAll(replicas) && now - epochStartedAt < timeoutNanos();
  }

  public long nextDeadline() {
    long next = overdue ? askAgainAt : Math.min(askAgainAt, silence.nextLook());
    return covered == 0 ? NEVER : Math.min(Math.min(next, nextRoundAt), expiresAt);
  }

  /** Rejects all requests that are waiting for a confirmation. */
  public void end(ErrorCode error, ReplicaStep step) {
    while (!rounds.isEmpty()) {
      failOldest(error, step);
    }
    waiting.forEach(each -> fail(each, error, step));
    waiting.clear();
  }

  private void fail(Waiting each, ErrorCode error, ReplicaStep step) {
    step.answer(
        each.ask().token(),
        each.ask()
            .request()
            .refused(error, leader.currentLeader(), "the leadership is not confirmed"));
  }
}
