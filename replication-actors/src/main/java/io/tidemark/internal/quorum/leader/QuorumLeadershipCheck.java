package io.tidemark.internal.quorum.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.LeadershipChecked;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Confirms that the controller quorum's leader has not been replaced, as for Raft's read index
 * (thesis §6.4). The controller needs that proof for each renewal of a lease. Committing a record
 * would prove the same, but every node would then flush its disk several times a second, even in an
 * idle cluster.
 *
 * <p>The leader asks other voters whether they still follow it, in numbered rounds that the waiting
 * checks share. It first asks only as many voters as a majority needs, and all of them if those do
 * not respond promptly.
 *
 * <p>Invariant: a check succeeds only when a majority of the voters has confirmed the epoch in a
 * round that began after the check did. Any later leader needs a vote from one of those voters, so
 * it is elected after the check began.
 */
final class QuorumLeadershipCheck {
  static final int MAX_WAITING = 1_000;

  /** A check that needs confirmations from the given round or a later one. */
  private record WaitingCheck(long token, long round) {}

  private final int self;
  private final int epoch;
  private final Supplier<VoterSet> voters;
  private final long retryBackoffNanos;
  private final Deque<WaitingCheck> waiting = new ArrayDeque<>();

  /** The latest round that each voter has confirmed, by broker ID. */
  private final Map<Integer, Long> confirmedRounds = new HashMap<>();

  /** The number of the latest round, which is also the ID of its requests. */
  private long lastRound;

  private long retryAtNanos;

  QuorumLeadershipCheck(int self, int epoch, Supplier<VoterSet> voters, long retryBackoffNanos) {
    this.self = self;
    this.epoch = epoch;
    this.voters = voters;
    this.retryBackoffNanos = retryBackoffNanos;
  }

  /** Starts a check, whose result is a {@link LeadershipChecked} effect with the same token. */
  void start(long token, QuorumStep step) {
    if (waiting.size() >= MAX_WAITING) {
      step.add(new LeadershipChecked(token, /* isConfirmed= */ false));
      return;
    }
    waiting.add(new WaitingCheck(token, lastRound + 1));
    advance(step);
  }

  /** Counts a voter's response to the given round, if it confirms this leader's epoch. */
  void handleResponse(long round, ConfirmEpochResponse response, QuorumStep step) {
    if (response.confirms(response.replicaId(), epoch) && round <= lastRound) {
      confirmedRounds.merge(response.replicaId(), round, Math::max);
      advance(step);
    }
  }

  /** Completes the checks that a majority has confirmed, and starts a round if one is due. */
  void advance(QuorumStep step) {
    while (!waiting.isEmpty() && isConfirmedByMajority(waiting.element().round())) {
      step.add(new LeadershipChecked(waiting.remove().token(), /* isConfirmed= */ true));
    }
    if (!waiting.isEmpty() && waiting.element().round() > lastRound) {
      startRound(mostResponsiveMajority(), step);
    } else if (step.now() >= nextDeadline()) {
      startRound(voters.get().list(), step);
    }
  }

  private boolean isConfirmedByMajority(long round) {
    return voters.get().list().stream().filter(it -> confirmedRoundOf(it) >= round).count()
        >= voters.get().majority();
  }

  /** Returns the latest round that the voter has confirmed. The leader confirms every round. */
  private long confirmedRoundOf(Voter voter) {
    return voter.id() == self ? Long.MAX_VALUE : confirmedRounds.getOrDefault(voter.id(), 0L);
  }

  /** Returns the smallest majority, preferring the voters that have confirmed most recently. */
  private List<Voter> mostResponsiveMajority() {
    return voters.get().list().stream()
        .sorted(Comparator.comparingLong(this::confirmedRoundOf).reversed())
        .limit(voters.get().majority())
        .toList();
  }

  private void startRound(List<Voter> recipients, QuorumStep step) {
    lastRound++;
    retryAtNanos = step.now() + retryBackoffNanos;
    var request = new ConfirmEpochRequest(PartitionId.METADATA, epoch);
    for (Voter voter : recipients) {
      if (voter.id() != self) {
        step.add(
            new QuorumEffect.Replicate(new ReplicaEffect.Send(lastRound, voter.id(), request)));
      }
    }
  }

  /** Fails the waiting checks, because this member no longer leads. */
  void failAll(QuorumStep step) {
    waiting.forEach(it -> step.add(new LeadershipChecked(it.token(), /* isConfirmed= */ false)));
    waiting.clear();
  }

  long nextDeadline() {
    return waiting.isEmpty() ? NEVER : retryAtNanos;
  }
}
