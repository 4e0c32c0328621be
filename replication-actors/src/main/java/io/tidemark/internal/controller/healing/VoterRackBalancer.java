package io.tidemark.internal.controller.healing;

import io.tidemark.internal.controller.decision.ControllerInput.Heal;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState.Vote;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Spreads the voters of the controller quorum over racks. A cluster that began in one rack would
 * otherwise keep all its voters there, and losing that rack would stop every write although the
 * replicas are spread. This class only records a voter's successor in the metadata. {@link
 * VoterHealing} then adds the successor and removes the old voter.
 *
 * <p>Invariant: a voter is replaced only while all voters work, and only by a node in a rack with
 * at least two fewer voters. Balancing therefore never competes with the replacement of a failed
 * voter, and cannot go on forever.
 */
final class VoterRackBalancer {
  private record Move(RegisteredBroker voter, RegisteredBroker successor) {}

  private final long delayNanos;
  private final IntPredicate isInCrashLoop;
  private Optional<Move> planned = Optional.empty();
  private long plannedSinceNanos;

  /**
   * Creates a balancer that never chooses a node in a crash loop as a successor.
   *
   * @param delayNanos how long the same replacement must have been possible before it starts
   */
  VoterRackBalancer(long delayNanos, IntPredicate isInCrashLoop) {
    this.delayNanos = delayNanos;
    this.isInCrashLoop = isInCrashLoop;
  }

  /**
   * Records a voter's successor once the same replacement has been possible for the whole delay.
   */
  void rebalanceIfDue(Heal input, MetadataBatchBuilder changes, long nowNanos) {
    Optional<Move> move = plan(input, changes.image());
    if (!move.equals(planned)) {
      planned = move;
      plannedSinceNanos = nowNanos;
    } else if (move.isPresent() && nowNanos - plannedSinceNanos >= delayNanos) {
      changes.changeNode(
          move.get().successor().id(), it -> it.replacingVoter(move.get().voter().id()));
    }
  }

  /**
   * Finds a voter in the rack with the most voters, and a successor in a rack with at least two
   * fewer. Returns empty if there is no such pair, or if balancing must wait.
   */
  private Optional<Move> plan(Heal input, MetadataImage image) {
    List<Voter> voters = input.voters();
    List<RegisteredBroker> working =
        image.activeBrokers().stream()
            .filter(it -> it.isEligible() && VoterHealing.isVoter(it, voters))
            .toList();
    if (working.size() < Math.max(voters.size(), ReplicaCount.MIN_FAULT_TOLERANT)
        || image.settings().areMovesPaused()
        || VoterHealing.isReplacementUnderWay(image)) {
      return Optional.empty();
    }
    Comparator<RegisteredBroker> byVotersInRack =
        Comparator.comparingLong(it -> VoterHealing.votersInRackOf(it, voters, image));
    // Among equal candidates, avoid replacing the active controller, which would cause an election.
    RegisteredBroker voter =
        Collections.max(
            working, byVotersInRack.thenComparing(it -> it.id() != input.quorum().leaderId()));
    return VoterHealing.candidatesWithDiskSpace(voters, image)
        .filter(
            it ->
                image.nodes().stateOf(it.id()).vote() != Vote.REMOVED
                    && !isInCrashLoop.test(it.id()))
        .filter(it -> VoterHealing.spreadsVoters(voter, it, voters, image))
        .min(byVotersInRack)
        .map(successor -> new Move(voter, successor));
  }
}
