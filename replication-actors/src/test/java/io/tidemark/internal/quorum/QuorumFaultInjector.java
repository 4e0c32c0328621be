package io.tidemark.internal.quorum;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.VoterChange;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** What happens to a simulated quorum, from one seed. */
final class QuorumFaultInjector {
  /** Until then a leader may take a voter whose disk is gone for a living one. */
  private static final long DISK_LOSS_DETECTION_MS = 1_500;

  private final QuorumSimulation simulation;
  private final Random random;
  private final int voters;
  private final boolean changesVoters;
  private long wipedAt = -DISK_LOSS_DETECTION_MS;

  /**
   * @param changesVoters whether voters come and go
   */
  QuorumFaultInjector(
      QuorumSimulation simulation, Random random, int voters, boolean changesVoters) {
    this.simulation = simulation;
    this.random = random;
    this.voters = voters;
    this.changesVoters = changesVoters;
  }

  void run() {
    simulation.run(random.nextInt(3_000));
    simulation.dropProbability = random.nextInt(3) * 0.05;
    simulation.duplicateProbability = random.nextInt(3) * 0.1;
    simulation.maxDelayMs = 1 + random.nextInt(60);
    simulation.maxFlushMs = 1 + random.nextInt(60);
    simulation.crashProbability = random.nextInt(3) * 0.05;
    simulation.snapshotFailureProbability = random.nextInt(3) * 0.4;
    for (int round = 0; round < 40; round++) {
      int id = 1 + random.nextInt(voters + 1);
      if (random.nextBoolean() && simulation.leader() != null) {
        id = simulation.leader().id;
      }
      injectFault(simulation.node(id));
      if (changesVoters
          && simulation.nowMs() - wipedAt > DISK_LOSS_DETECTION_MS
          && random.nextInt(3) == 0) {
        changeVoters(simulation.node(1 + random.nextInt(voters + 1)));
      }
      for (int i = random.nextInt(5); i >= 0; i--) {
        for (Node other : simulation.nodes()) {
          if (other.isUp() && other.core.isLeader()) {
            simulation.append(other);
          }
        }
        simulation.run(random.nextInt(300));
      }
    }
  }

  private void injectFault(Node node) {
    switch (random.nextInt(10)) {
      case 0, 1 -> {
        if (node.isUp()) {
          simulation.crash(node.id);
          suspect(node.id);
        } else {
          simulation.restart(node.id);
        }
      }
      case 2 -> {
        if (node.isUp()) {
          simulation.crash(node.id);
        }
        if (random.nextInt(4) == 0 && mayLoseDisk(node)) {
          simulation.wipe(node.id);
          wipedAt = simulation.nowMs();
        }
        simulation.restart(node.id);
      }
      case 3 -> simulation.isolate(node.id);
      case 4 -> simulation.blockLink(node.id, 1 + random.nextInt(voters));
      case 5, 6 -> simulation.heal();
      case 7 -> suspect(node.id);
      case 8 -> sendStrayMessage(node);
      default -> {
        if (node.isUp() && random.nextInt(4) == 0) {
          simulation.deliver(node, new QuorumInput.ResignRequested());
          simulation.run(100);
          simulation.crash(node.id);
          simulation.restart(node.id);
        }
      }
    }
  }

  private void changeVoters(Node node) {
    Node leader = simulation.leader();
    if (leader != null) {
      boolean votes = leader.core.voters().stream().anyMatch(voter -> voter.id() == node.id);
      simulation.changeVoters(
          leader, votes ? new VoterChange.Remove(node.id) : new VoterChange.Add(node.voter()));
    }
  }

  /** Whether any set of voters that may count keeps a majority with whole disks without it. */
  private boolean mayLoseDisk(Node lost) {
    for (Node node : simulation.nodes()) {
      List<Voter> stored = node.disk.state().voters();
      if (stored.isEmpty()) {
        return false;
      }
      Stream<List<Voter>> sets =
          Stream.of(
              stored,
              node.disk
                  .state()
                  .quorum()
                  .voterSets()
                  .votersBefore(node.disk.state().highWatermark()),
              node.isUp() ? node.core.voters() : stored);
      if (!sets.allMatch(set -> keepsMajority(set, lost))) {
        return false;
      }
    }
    return true;
  }

  private boolean keepsMajority(List<Voter> set, Node lost) {
    long whole =
        set.stream()
            .filter(voter -> voter.id() != lost.id)
            .filter(voter -> simulation.node(voter.id()).voter().equals(voter))
            .count();
    return whole > set.size() / 2;
  }

  void suspect(int id) {
    for (Node other : simulation.nodes()) {
      if (other.isUp() && other.id != id) {
        simulation.deliver(other, new QuorumInput.VoterSuspected(id));
      }
    }
  }

  /** A message that no member has sent: damaged, or an answer that nobody waits for. */
  private void sendStrayMessage(Node node) {
    int epoch = Integer.MAX_VALUE - random.nextInt(3);
    int from = 1 + random.nextInt(voters);
    FetchResponse fenced = FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, from, epoch);
    Voter voter = simulation.node(from).voter();
    simulation.deliver(
        node,
        switch (random.nextInt(5)) {
          case 0 -> new QuorumInput.ResponseReceived(random.nextInt(100), fenced);
          case 1 ->
              new QuorumInput.BeginEpochReceived(
                  new BeginQuorumEpoch(epoch, from, node.member.directoryId()));
          case 2 ->
              new QuorumInput.EndEpochReceived(
                  new EndQuorumEpoch(
                      epoch,
                      from,
                      node.member.directoryId(),
                      List.of(),
                      ResignationCause.SHUTDOWN));
          case 3 ->
              new QuorumInput.VoteResponseReceived(
                  new VoteResponse(
                      ErrorCode.NONE,
                      from,
                      epoch,
                      from,
                      /* granted= */ false,
                      random.nextBoolean()));
          default ->
              new QuorumInput.HelloResponseReceived(
                  new HelloResponse(
                      from,
                      voter.directoryId(),
                      voter.address(),
                      /* blank= */ false,
                      simulation.agreedVoters(),
                      from,
                      epoch));
        });
  }
}
