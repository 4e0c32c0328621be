package io.tidemark.internal.controller.healing;

import static io.tidemark.internal.protocol.metadata.NodeState.NOBODY;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput.Heal;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.NodeState.Vote;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.quorum.model.VoterChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the controller quorum at full strength by changing its voters automatically. A voter whose
 * disk was replaced is added again with its new data directory. A voter that has been down for
 * {@code tidemark.healing.replace-down-node-after}, or that an operator is draining (emptying
 * before its removal), is replaced by another node. A quorum of fewer than three voters grows to
 * three once there are enough nodes, unless an operator has removed a voter on purpose.
 *
 * <p>Invariant: when a voter is replaced, its successor is recorded in the metadata before the old
 * voter is removed. A replacement takes two separate changes, and a controller failover between
 * them must not leave the quorum one voter short.
 */
final class VoterHealing {
  /**
   * A counter that selects the pending changes in rotation, because the quorum may reject one until
   * another is done.
   */
  private int nextChangeIndex;

  /**
   * Advances the running replacements of voters, and begins new ones where needed. While there are
   * none, it grows or shrinks the quorum if necessary.
   */
  void healVoters(Heal input, MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    List<Voter> voters = input.voters();
    List<VoterChange> pendingChanges = new ArrayList<>();
    for (int id : changes.image().nodes().states().keySet()) {
      if (changes.image().nodes().stateOf(id).takesVoteOf() != NOBODY) {
        advanceReplacement(changes.image().requireBroker(id), voters, changes, effects)
            .ifPresent(pendingChanges::add);
      }
    }
    if (!pendingChanges.isEmpty()) {
      effects.add(
          new ControllerEffect.ChangeVoters(
              pendingChanges.get(Math.floorMod(nextChangeIndex++, pendingChanges.size()))));
    }
    voters.forEach(voter -> replaceIfNeeded(voter, voters, changes));
    if (isReplacementUnderWay(changes.image())) {
      return;
    }
    if (voters.size() < input.lateVoters().size()) {
      addLateVoter(input, changes);
    } else {
      shrink(voters, changes.image())
          .or(() -> grow(voters, changes, effects))
          .map(ControllerEffect.ChangeVoters::new)
          .ifPresent(effects::add);
    }
  }

  static boolean isReplacementUnderWay(MetadataImage image) {
    return image.nodes().states().values().stream().anyMatch(it -> it.takesVoteOf() != NOBODY);
  }

  /**
   * Advances the replacement of a voter by this successor. Returns the voter change to request from
   * the quorum next, if any.
   */
  private static Optional<VoterChange> advanceReplacement(
      RegisteredBroker successor,
      List<Voter> voters,
      MetadataBatchBuilder changes,
      List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    int id = successor.id();
    NodeState node = image.nodes().stateOf(id);
    int oldVoterId = node.takesVoteOf();
    boolean successorIsVoter = isVoter(successor, voters);
    boolean oldIsListed = hasVoterId(oldVoterId, voters) && !(oldVoterId == id && successorIsVoter);
    RegisteredBroker predecessor = image.brokers().get(oldVoterId);
    boolean oldVoterWorks =
        predecessor != null && !predecessor.fenced() && isVoter(predecessor, voters);

    if (successorIsVoter && !oldIsListed) {
      changes.changeNode(id, it -> it.replacingVoter(NOBODY));
      effects.add(
          new ControllerEffect.Inform(
              "Node %s is a voter now%s"
                  .formatted(id, oldVoterId == id ? "" : ", in place of node " + oldVoterId)));
    } else if (successorIsVoter) {
      // Both nodes are voters now, so remove the old one. If the successor has been marked as lost,
      // remove it instead, because the running voters might have no majority without the old voter.
      return Optional.of(new VoterChange.Remove(node.lost() ? id : oldVoterId));
    } else if (predecessor != null
        && oldVoterWorks
        && image.nodes().stateOf(oldVoterId).staysInCluster()
        && !spreadsVoters(predecessor, successor, voters, image)) {
      // The old voter works and is not leaving, so the replacement is no longer needed.
      changes.changeNode(id, it -> it.replacingVoter(NOBODY));
    } else if (!node.staysInCluster()) {
      // The successor is itself leaving, so choose another. An old voter that has returned with a
      // new data directory is considered separately, because the search skips the IDs of listed
      // voters.
      chooseSuccessor(oldVoterId, voters, image)
          .or(() -> Optional.ofNullable(predecessor).filter(it -> mayBecomeVoter(it, image)))
          .ifPresent(
              other -> {
                changes.changeNode(id, it -> it.replacingVoter(NOBODY));
                changes.changeNode(other.id(), it -> it.replacingVoter(oldVoterId));
              });
    } else if (successor.isEligible()) {
      // Remove a dead voter before adding its successor, because the larger quorum would need one
      // more vote for a majority.
      if (hasVoterId(id, voters) || (oldIsListed && !oldVoterWorks)) {
        return Optional.of(new VoterChange.Remove(hasVoterId(id, voters) ? id : oldVoterId));
      }
      return Optional.of(
          new VoterChange.Add(new Voter(id, successor.directoryId(), successor.address())));
    }
    return Optional.empty();
  }

  /**
   * Records a successor for a voter that is lost or draining. A voter that has returned with a new
   * data directory becomes its own successor.
   */
  private static void replaceIfNeeded(
      Voter voter, List<Voter> voters, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    int id = voter.id();
    RegisteredBroker broker = image.brokers().get(id);
    boolean isUnderWay =
        image.nodes().stateOf(id).takesVoteOf() != NOBODY
            || image.nodes().states().values().stream().anyMatch(it -> it.takesVoteOf() == id);
    if (broker == null || isUnderWay) {
      return;
    }
    if (!image.nodes().stateOf(id).staysInCluster()) {
      chooseSuccessor(id, voters, image)
          .ifPresent(other -> changes.changeNode(other.id(), it -> it.replacingVoter(id)));
    } else if (!isVoter(broker, voters)) {
      changes.changeNode(id, it -> it.replacingVoter(id));
    }
  }

  /** Selects the next configured voter to add to a quorum that a single node has created. */
  private static void addLateVoter(Heal input, MetadataBatchBuilder changes) {
    candidates(input.voters(), changes.image())
        .filter(it -> input.lateVoters().contains(it.address()))
        .findFirst()
        .ifPresent(late -> changes.changeNode(late.id(), it -> it.replacingVoter(late.id())));
  }

  /**
   * Adds a voter to a quorum of fewer than three. This begins only when there are nodes for all
   * three, because a quorum of two stops when either voter fails.
   */
  private static Optional<VoterChange> grow(
      List<Voter> voters, MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    if (voters.isEmpty()
        || voters.size() >= ReplicaCount.MIN_FAULT_TOLERANT
        || isReducedOnPurpose(voters, image)
        || voters.size() + candidatesWithDiskSpace(voters, image).count()
            < ReplicaCount.MIN_FAULT_TOLERANT) {
      return Optional.empty();
    }
    RegisteredBroker next = chooseSuccessor(NOBODY, voters, image).orElseThrow();
    if (image.nodes().stateOf(next.id()).vote() != Vote.GROWN) {
      changes.changeNode(next.id(), it -> it.with(Vote.GROWN));
      effects.add(
          new ControllerEffect.Inform(
              "Node %s becomes a voter, because the cluster has grown".formatted(next.id())));
    }
    return Optional.of(
        new VoterChange.Add(new Voter(next.id(), next.directoryId(), next.address())));
  }

  /** Returns whether an operator has removed a voter whose node is still in the cluster. */
  private static boolean isReducedOnPurpose(List<Voter> voters, MetadataImage image) {
    return image.nodes().states().entrySet().stream()
        .filter(it -> it.getValue().vote() == Vote.REMOVED && it.getValue().staysInCluster())
        .anyMatch(it -> !hasVoterId(it.getKey(), voters));
  }

  /**
   * Removes a draining voter for which there is no replacement, but only from a quorum that has
   * grown automatically.
   */
  private static Optional<VoterChange> shrink(List<Voter> voters, MetadataImage image) {
    boolean mayShrink =
        voters.size() > 1
            && voters.stream().anyMatch(it -> image.nodes().stateOf(it.id()).vote() == Vote.GROWN)
            && image.activeBrokers().stream().allMatch(it -> hasVoterId(it.id(), voters));
    return voters.stream()
        .filter(it -> mayShrink && image.nodes().stateOf(it.id()).mode() == NodeState.Mode.DRAINING)
        // Remove dead voters first. The quorum refuses to remove a running voter that it needs for
        // a majority.
        .min(Comparator.comparing(it -> image.requireBroker(it.id()).isEligible()))
        .map(it -> new VoterChange.Remove(it.id()));
  }

  /** Chooses the node that replaces a voter, preferring the rack with the fewest other voters. */
  private static Optional<RegisteredBroker> chooseSuccessor(
      int oldVoterId, List<Voter> voters, MetadataImage image) {
    List<String> racks =
        voters.stream()
            .filter(it -> it.id() != oldVoterId)
            .map(it -> image.brokers().get(it.id()))
            .filter(Objects::nonNull)
            .map(RegisteredBroker::rack)
            .toList();
    return candidatesWithDiskSpace(voters, image)
        .min(Comparator.comparingInt(it -> Collections.frequency(racks, it.rack())));
  }

  static Stream<RegisteredBroker> candidatesWithDiskSpace(List<Voter> voters, MetadataImage image) {
    return candidates(voters, image)
        .filter(it -> image.nodes().stateOf(it.id()).disk() != NodeState.Disk.FULL);
  }

  private static Stream<RegisteredBroker> candidates(List<Voter> voters, MetadataImage image) {
    return image.activeBrokers().stream()
        .filter(it -> mayBecomeVoter(it, image) && !hasVoterId(it.id(), voters));
  }

  private static boolean mayBecomeVoter(RegisteredBroker broker, MetadataImage image) {
    NodeState node = image.nodes().stateOf(broker.id());
    return broker.isEligible() && node.staysInCluster() && node.takesVoteOf() == NOBODY;
  }

  /** Returns whether the successor is running, and would make the racks' voter counts more even. */
  static boolean spreadsVoters(
      RegisteredBroker voter, RegisteredBroker successor, List<Voter> voters, MetadataImage image) {
    return successor.isEligible()
        && votersInRackOf(voter, voters, image) - votersInRackOf(successor, voters, image) >= 2;
  }

  static long votersInRackOf(RegisteredBroker node, List<Voter> voters, MetadataImage image) {
    return voters.stream()
        .map(it -> image.brokers().get(it.id()))
        .filter(it -> it != null && it.rack().equals(node.rack()))
        .count();
  }

  private static boolean hasVoterId(int id, List<Voter> voters) {
    return voters.stream().anyMatch(it -> it.id() == id);
  }

  /**
   * Returns whether the broker is a voter with its current data directory. After a disk
   * replacement, only its ID matches a voter.
   */
  static boolean isVoter(RegisteredBroker broker, List<Voter> voters) {
    return voters.stream()
        .anyMatch(it -> it.id() == broker.id() && it.directoryId().equals(broker.directoryId()));
  }
}
