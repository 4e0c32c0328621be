package io.tidemark.internal.quorum;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Logs a warning that names the missing voters while the controller quorum cannot elect a leader.
 * Operators need to know which nodes to start, because without a controller no node can join and no
 * partition can get a new leader. The first warning comes after 5 s, and is repeated every minute.
 */
final class ElectionStallReporter {

  private static final long FIRST_WARNING_DELAY_NANOS = SECONDS.toNanos(5);
  private static final long WARNING_INTERVAL_NANOS = MINUTES.toNanos(1);
  private static final long NOT_STALLED = -1;

  private final QuorumMember member;
  private long stalledSinceNanos = NOT_STALLED;
  private long nextWarningNanos;

  ElectionStallReporter(QuorumMember member) {
    this.member = member;
  }

  /** Stops the warnings, because the quorum has a leader again. */
  void reset() {
    stalledSinceNanos = NOT_STALLED;
  }

  /** Warns, if a warning is due, that a new quorum is still waiting for its initial voters. */
  void reportStalledBootstrap(QuorumBootstrap bootstrap, QuorumStep step) {
    maybeWarn(() -> describeStalledBootstrap(bootstrap.missingAddresses()), step);
  }

  /** Warns, if a warning is due, that an election has timed out without a majority. */
  void reportStalledElection(VoteTally tally, QuorumStep step) {
    maybeWarn(
        () ->
            "%s of %s votes are needed, but these voters did not answer: %s"
                .formatted(tally.votesNeeded(), tally.voterCount(), namesOf(tally.missingVoters())),
        step);
  }

  /** Warns, if a warning is due, that this member finds no leader and cannot be elected itself. */
  void reportStalledLeaderSearch(VoterSet voters, QuorumStep step) {
    maybeWarn(
        () ->
            "no voter knows a leader; most of the voters must run: %s"
                .formatted(namesOf(voters.without(member.brokerId()))),
        step);
  }

  private void maybeWarn(Supplier<String> reason, QuorumStep step) {
    if (stalledSinceNanos == NOT_STALLED) {
      stalledSinceNanos = step.now();
      nextWarningNanos = stalledSinceNanos + FIRST_WARNING_DELAY_NANOS;
    } else if (step.now() >= nextWarningNanos) {
      nextWarningNanos = step.now() + WARNING_INTERVAL_NANOS;
      String message =
          "no controller for %s s: %s. This node's address is %s%s"
              .formatted(
                  NANOSECONDS.toSeconds(step.now() - stalledSinceNanos),
                  reason.get(),
                  member.address(),
                  addressMismatchHint());
      step.replicate(out -> out.add(ReplicaEffect.Report.warning(message)));
    }
  }

  private String describeStalledBootstrap(List<String> missingAddresses) {
    if (member.bootstrap() == Bootstrap.MANUAL) {
      return "no voter that answers belongs to a quorum. If this is the cluster's first start, call"
          + " Tidemark.createQuorum() once, on one node. Otherwise, start the remaining voters";
    }
    if (member.isOnlyConfiguredVoter()) {
      return "this node has an empty directory, and waits for the nodes of an existing cluster";
    }
    if (missingAddresses.isEmpty()) {
      return "all voters answered, but two of them have the same broker id";
    }
    return "the first start needs all voters, but these did not answer: "
        + String.join(", ", missingAddresses);
  }

  private static String namesOf(List<Voter> voters) {
    return voters.stream()
        .map(voter -> "broker %s at %s".formatted(voter.id(), voter.address()))
        .collect(Collectors.joining(", "));
  }

  /**
   * Returns a hint if this node's address is not among its configured voters. That may be a
   * spelling difference, because a node responds only at the exact address that it uses for itself.
   */
  private String addressMismatchHint() {
    if (member.voterAddresses().contains(member.address())) {
      return "";
    }
    return ", which is not in its list of voters: %s. List each voter with the address that it uses for itself; localhost is not the same as 127.0.0.1"
        .formatted(String.join(", ", member.voterAddresses()));
  }
}
