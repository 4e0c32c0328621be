package io.tidemark.internal.quorum;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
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
  
  private static final long FIRST_REPORT = SECONDS.toNanos(5);
  private static final long NEXT_REPORT = MINUTES.toNanos(1);
  private static final long NONE = -1;

  private final QuorumMember me;
  private long since = NONE;
  private long reportAt;

  ElectionStallReporter(QuorumMember me) {
    this.me = me;
  }

  /** Stops the warnings, because the quorum has a leader again. */
  void ends() {
    since = NONE;
  }

  /** Warns, if a warning is due, that a new quorum is still waiting for its initial voters. */
  void bootstrapStalled(QuorumBootstrap bootstrap, QuorumStep step) {
    stalled(() -> forming(bootstrap.missing()), step);
  }

  /** Warns, if a warning is due, that an election has timed out without a majority. */
  void electionStalled(VoteTally lost, QuorumStep step) {
    stalled(
        () ->
            "%s of %s votes are needed, but these voters did not answer: %s"
                .formatted(lost.needed(), lost.voters(), namesOf(lost.missing())),
        step);
  }

  /** Warns, if a warning is due, that this member finds no leader and cannot be elected itself. */
  void leaderSearchStalled(VoterSet voters, QuorumStep step) {
    stalled(
        () ->
            "no voter knows a leader; most of the voters must run: %s"
                .formatted(namesOf(voters.without(me.self()))),
        step);
  }

  private void stalled(Supplier<String> reason, QuorumStep step) {
    if (since == NONE) {
      since = step.now();
      reportAt = since + FIRST_REPORT;
    } else if (step.now() >= reportAt) {
      reportAt = step.now() + NEXT_REPORT;
      String message =
          "no controller for %s s: %s. This node's address is %s%s"
              .formatted(
                  NANOSECONDS.toSeconds(step.now() - since), reason.get(), me.address(), hint());
      step.replicate(out -> out.add(ReplicaEffect.Report.warning( message)));
    }
  }

  private String forming(List<String> missing) {
    if (me.bootstrap() == Bootstrap.MANUAL) {
      return "no voter that answers belongs to a quorum. If this is the cluster's first start, call"
          + " Tidemark.createQuorum() once, on one node. Otherwise, start the remaining voters";
    }
    if (me.namesOnlyItself()) {
      return "this node has an empty directory, and waits for the nodes of an existing cluster";
    }
    if (missing.isEmpty()) {
      return "all voters answered, but two of them have the same broker id";
    }
    return "the first start needs all voters, but these did not answer: "
            + String.join(", ", missing);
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
  private String hint() {
    if (me.voterAddresses().contains(me.address())) {
      return "";
    }
    return ", which is not in its list of voters: %s. List each voter with the address that it uses for itself; localhost is not the same as 127.0.0.1"
            .formatted(String.join(", ", me.voterAddresses()));
  }
}
