package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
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
 * <p>During a network partition, a new leader may have committed more records, and the old leader's
 * response would cause a stale read. The leader therefore asks every replica that could have been
 * elected, namely the in-sync and the eligible leader replicas (KIP-966), whether it is still in
 * this leader epoch. This is Raft's read index (thesis §6.4), with the electable replicas in place
 * of a majority. Asking all these replicas once is called a round, and the waiting requests share a
 * round.
 *
 * <p>Invariant: a round counts only for requests that arrived before it began. A replica's
 * confirmation therefore also counts for earlier rounds that are still in flight, but not for later
 * rounds (rule M25 in docs/internals/modules.md).
 */
public final class LeadershipCheck {
  static final int MAX_WAITING = 1_000;

  private record WaitingRequest(
      ReplicaInput.RequestReceived received, Consumer<ReplicaStep> onConfirmed) {
    /** Returns whether this is a standby's latency probe, for which no client waits. */
    boolean isProbe() {
      return received.request() instanceof ListOffsetsRequest lookup && lookup.latencyProbe();
    }
  }

  /**
   * One attempt to have the epoch confirmed by all electable replicas.
   *
   * @param requests the client requests that wait for this round
   * @param unconfirmed the replicas that have not confirmed, by request ID
   */
  private record Round(
      long startedAtNanos, List<WaitingRequest> requests, Map<Long, Integer> unconfirmed) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final SlowFollowerDetector slowFollowers;
  private final ReplicaSettings settings;
  private final RoundPacer pacer = new RoundPacer(RoundPacerSettings.DEFAULT);

  /** The requests for the next round. */
  private final List<WaitingRequest> waiting = new ArrayList<>();

  /** The rounds in flight, oldest first. Timeouts and retries apply only to the oldest. */
  private final Deque<Round> rounds = new ArrayDeque<>();

  /** The total number of requests that wait for the rounds in flight. */
  private int requestsInRounds;

  private long nextRoundNanos = NEVER;

  /** The replicas that have fetched in this epoch, and are therefore able to confirm it. */
  private final Set<Integer> fetchedInEpoch = new HashSet<>();

  private final long epochStartNanos;
  private final RequestIdGenerator requestIds;
  private final PauseAwareTimer silenceTimer = new PauseAwareTimer();
  private boolean overdue;
  private long retryAtNanos;
  private long expiresAtNanos;

  public LeadershipCheck(
      LeaderCore leader,
      InSyncReplicas isr,
      SlowFollowerDetector slowFollowers,
      ReplicaSettings settings,
      RequestIdGenerator requestIds,
      long epochStartNanos) {
    this.leader = leader;
    this.isr = isr;
    this.slowFollowers = slowFollowers;
    this.settings = settings;
    this.requestIds = requestIds;
    this.epochStartNanos = epochStartNanos;
  }

  /**
   * Runs {@code onConfirmed} when the leadership is confirmed, and rejects the request otherwise.
   */
  public void confirm(
      ReplicaInput.RequestReceived received, Consumer<ReplicaStep> onConfirmed, ReplicaStep step) {
    if (requestsInRounds + waiting.size() >= MAX_WAITING) {
      fail(new WaitingRequest(received, onConfirmed), ErrorCode.REQUEST_TIMED_OUT, step);
      return;
    }
    if (requestsInRounds > 0 && hasOnlyProbes()) {
      // Only latency probes have waited so far, so the timeouts start again for this request.
      startTimersOfOldestRound(step);
      expiresAtNanos = step.now() + timeoutNanos();
    }
    waiting.add(new WaitingRequest(received, onConfirmed));
    maybeStartRound(step);
  }

  /**
   * Returns whether all waiting requests only measure latency, so that no client is being delayed.
   */
  private boolean hasOnlyProbes() {
    return rounds.stream().allMatch(it -> it.requests().stream().allMatch(WaitingRequest::isProbe))
        && waiting.stream().allMatch(WaitingRequest::isProbe);
  }

  /**
   * Starts a round for the waiting requests, unless the pacer postpones it so that more requests
   * can share it.
   */
  private void maybeStartRound(ReplicaStep step) {
    boolean starts = !waiting.isEmpty() && pacer.tryStart(0, false, step.now());
    nextRoundNanos = pacer.nextDeadline(step.now());
    if (!starts) {
      return;
    }
    Round round = new Round(step.now(), List.copyOf(waiting), new LinkedHashMap<>());
    requestsInRounds += waiting.size();
    waiting.clear();
    isr.electableReplicas().forEach(replica -> round.unconfirmed().put(requestIds.next(), replica));
    rounds.add(round);
    if (rounds.size() == 1) {
      startTimersOfOldestRound(step);
    }
    requestConfirmations(round, step);
    completeConfirmedRounds(step);
  }

  /**
   * Starts the timers that retry and expire the oldest round, and that detect its silent followers.
   */
  private void startTimersOfOldestRound(ReplicaStep step) {
    if (!rounds.isEmpty()) {
      silenceTimer.start(step.now());
      checkForSilentFollowers(step);
      expiresAtNanos = rounds.peek().startedAtNanos() + timeoutNanos();
      retryAtNanos = step.now() + timeoutNanos() / 4;
    }
  }

  private long timeoutNanos() {
    return MILLISECONDS.toNanos(settings.requestTimeoutMs());
  }

  /** Sends the round's request to each replica that has not confirmed the epoch yet. */
  private void requestConfirmations(Round round, ReplicaStep step) {
    var request = new ConfirmEpochRequest(isr.view().partition(), leader.epoch());
    round
        .unconfirmed()
        .forEach((requestId, replica) -> step.add(new Send(requestId, replica, request)));
  }

  /**
   * Handles a response. Only a positive response from the replica that was asked confirms the
   * epoch. If the replica knows a newer epoch, all waiting requests fail. In all other cases the
   * request is repeated: the replica may have just started, and may have been the leader since.
   */
  public void handleResponse(long requestId, ConfirmEpochResponse response, ReplicaStep step) {
    for (Round round : rounds) {
      Integer replica = round.unconfirmed().get(requestId);
      if (replica != null) {
        handleResponseInRound(round, replica, response, step);
        return;
      }
    }
  }

  private void handleResponseInRound(
      Round round, Integer replica, ConfirmEpochResponse response, ReplicaStep step) {
    if (response.confirms(replica, leader.epoch())) {
      round.unconfirmed().values().remove(replica);
      // The earlier rounds began before this one, so the confirmation counts for them too.
      rounds.stream()
          .takeWhile(it -> it != round)
          .forEach(it -> it.unconfirmed().values().remove(replica));
      completeConfirmedRounds(step);
    } else if (response.error() == ErrorCode.FENCED_LEADER_EPOCH) {
      failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER, step);
    }
  }

  /**
   * Repeats the requests for confirmation when a follower fetches for the first time in this epoch.
   * It could not confirm an epoch that it did not know yet, so the time until now does not count as
   * silence.
   */
  public void handleFollowerFetch(int replica, ReplicaStep step) {
    if (fetchedInEpoch.add(replica)
        && requestsInRounds > 0
        && rounds.peek().unconfirmed().containsValue(replica)) {
      silenceTimer.start(step.now());
      checkForSilentFollowers(step);
      rounds.forEach(round -> requestConfirmations(round, step));
    }
  }

  /**
   * Serves the requests of the rounds that all replicas have confirmed, and starts the next round
   * if requests are waiting.
   */
  private void completeConfirmedRounds(ReplicaStep step) {
    while (!rounds.isEmpty() && rounds.peek().unconfirmed().isEmpty()) {
      pacer.completeRound(rounds.peek().startedAtNanos(), 0, 0, step.now());
      removeOldestRound().forEach(pending -> pending.onConfirmed().accept(step));
      startTimersOfOldestRound(step);
    }
    maybeStartRound(step);
  }

  /** Removes the oldest round, and returns the requests that were waiting for it. */
  private List<WaitingRequest> removeOldestRound() {
    requestsInRounds -= rounds.peek().requests().size();
    return rounds.remove().requests();
  }

  private void failOldestRound(ErrorCode error, ReplicaStep step) {
    pacer.abandonRound(rounds.peek().startedAtNanos());
    removeOldestRound().forEach(pending -> fail(pending, error, step));
  }

  /**
   * Stops waiting for confirmations from replicas that a metadata change within this epoch has made
   * unelectable.
   */
  public void handleIsrChange(ReplicaStep step) {
    rounds.forEach(it -> it.unconfirmed().values().retainAll(isr.electableReplicas()));
    completeConfirmedRounds(step);
  }

  /**
   * Fails the oldest round if it has expired, or repeats its unconfirmed requests if a retry is
   * due.
   */
  public void handleTimePassed(ReplicaStep step) {
    if (requestsInRounds > 0 && step.now() >= expiresAtNanos) {
      failOldestRound(ErrorCode.OFFSET_NOT_AVAILABLE, step);
      startTimersOfOldestRound(step);
    } else if (requestsInRounds > 0) {
      checkForSilentFollowers(step);
      if (step.now() >= retryAtNanos) {
        retryAtNanos = step.now() + timeoutNanos() / 4;
        requestConfirmations(rounds.peek(), step);
      }
    }
    completeConfirmedRounds(step);
  }

  /**
   * Proposes removing followers from the ISR if they keep clients waiting by not responding to the
   * oldest round.
   */
  private void checkForSilentFollowers(ReplicaStep step) {
    overdue =
        silenceTimer.hasExpired(MILLISECONDS.toNanos(settings.slowFollowerTimeMaxMs()), step.now());
    Collection<Integer> silent = rounds.peek().unconfirmed().values();
    if (overdue && !hasOnlyProbes() && !mayStillBeStarting(silent, step.now())) {
      slowFollowers.maybeRemoveSilent(silent, leader, step);
    }
  }

  /**
   * Returns whether a silent follower may still be learning of this epoch or opening its log. It
   * gets one request timeout for that before it can be removed from the ISR.
   */
  private boolean mayStillBeStarting(Collection<Integer> replicas, long now) {
    return !fetchedInEpoch.containsAll(replicas) && now - epochStartNanos < timeoutNanos();
  }

  public long nextDeadline() {
    long next = overdue ? retryAtNanos : Math.min(retryAtNanos, silenceTimer.nextPollNanos());
    return requestsInRounds == 0 ? NEVER : Math.min(Math.min(next, nextRoundNanos), expiresAtNanos);
  }

  /** Rejects all requests that are waiting for a confirmation. */
  public void failAll(ErrorCode error, ReplicaStep step) {
    while (!rounds.isEmpty()) {
      failOldestRound(error, step);
    }
    waiting.forEach(pending -> fail(pending, error, step));
    waiting.clear();
  }

  private void fail(WaitingRequest pending, ErrorCode error, ReplicaStep step) {
    step.respond(
        pending.received().token(),
        pending
            .received()
            .request()
            .errorResponse(error, leader.currentLeader(), "the leadership is not confirmed"));
  }
}
