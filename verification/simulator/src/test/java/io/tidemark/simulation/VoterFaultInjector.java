package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveVoter;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.List;
import java.util.stream.Stream;

/**
 * Injects faults into the simulated controller quorum: it adds and removes voters, wipes their
 * disks, fails metadata snapshots, and sends messages with impossible epochs. It also tells other
 * faults whether a disk may be wiped, because no quorum survives losing a majority of its disks,
 * and the resulting violation would not be a bug.
 */
final class VoterFaultInjector {
  /** How long a leader may still consider a voter alive after its last fetch. */
  private static final long DETECTION_NANOS = 500 * MS;

  private final Simulation sim;
  private long lostVoterSeen = -DETECTION_NANOS;
  private long snapshotsFailUntil;

  VoterFaultInjector(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Returns whether every voter set that may be in effect keeps a majority of intact disks without
   * this node.
   */
  boolean mayWipe(SimulatedNode lost) {
    for (SimulatedNode node : sim.nodes()) {
      LogState log = node.metadata().state();
      boolean forms = log.voters().isEmpty() && node.id <= sim.topology.voters();
      if (forms && lost.id <= sim.topology.voters()) {
        return false;
      }
      Stream<List<Voter>> sets =
          Stream.of(
              log.voters(),
              node.metadata().stateWithInFlight().voters(),
              log.quorum().voterSets().votersBefore(log.highWatermark()),
              node.isUp() ? node.quorum().core().voters() : log.voters());
      if (!sets.allMatch(set -> set.isEmpty() || keepsMajority(set, lost))) {
        return false;
      }
    }
    return true;
  }

  private boolean keepsMajority(List<Voter> set, SimulatedNode lost) {
    long intactVoters =
        set.stream()
            .filter(voter -> voter.id() != lost.id)
            .filter(voter -> sim.node(voter.id()).hasVoteOf(voter.directoryId()))
            .count();
    return intactVoters > set.size() / 2;
  }

  /**
   * Notes that a disk was just lost, or that a message sent before such a loss has just arrived.
   */
  void lostVoterSeen() {
    lostVoterSeen = sim.now;
  }

  /**
   * Returns whether leaders have had time to notice the last lost disk, so that a voter change is
   * safe.
   */
  boolean mayChangeVoters() {
    return sim.now - lostVoterSeen > DETECTION_NANOS;
  }

  /**
   * Returns whether metadata snapshots fail now. They also do late in the recovery, because a
   * member that fetches a snapshot byte by byte never finishes while its leader keeps making new
   * ones.
   */
  boolean snapshotFails() {
    boolean isLate =
        sim.faults.isHealed() && sim.now - sim.faults.healedAt() > Simulation.TIMEOUT / 2;
    return isLate || snapshotsFailUntil > sim.now;
  }

  void failSnapshots(long nanos) {
    snapshotsFailUntil = sim.now + nanos;
  }

  /**
   * Removes a random node from the voters, or adds it if it is an observer. Sometimes another
   * node's disk is wiped first.
   */
  boolean addOrRemoveVoter(FaultScheduler faults, SeededRandom salt) {
    SimulatedNode controller = controller();
    if (controller == null) {
      return false;
    }
    SimulatedNode changed = salt.oneOf(sim.nodes());
    SimulatedNode lost = salt.oneOf(sim.nodes());
    if (salt.happens(0.3) && lost != controller && lost != changed && mayWipe(lost)) {
      faults.crash(lost, /* losesPower= */ true, salt);
      lost.wipe();
      faults.restartAfter(lost, salt.below(300 * MS));
    }
    sim.scheduler.add(
        sim.now + (mayChangeVoters() ? 0 : DETECTION_NANOS + 50 * MS),
        Kind.FAULT,
        changed.id,
        "the voters change",
        () ->
            requestChange(
                isVoter(changed) ? new RemoveVoter(changed.id) : new AddVoter(changed.id)));
    return true;
  }

  private void requestChange(ControllerRequest change) {
    if (!sim.faults.isHealed()) {
      sim.clients.sendToController(change, response -> {});
    }
  }

  private boolean isVoter(SimulatedNode node) {
    SimulatedNode controller = controller();
    return controller != null
        && controller.quorum().core().voters().stream().anyMatch(it -> it.id() == node.id);
  }

  /**
   * Reduces the quorum to two voters, and then makes its leader remove itself. The leader is
   * isolated, and sometimes crashes, before the other voter has that record.
   */
  boolean removeController(FaultScheduler faults, SeededRandom salt) {
    SimulatedNode controller = controller();
    if (controller == null || !mayChangeVoters()) {
      return false;
    }
    List<Voter> voters = controller.quorum().core().voters();
    if (voters.size() > 2) {
      List<Voter> others = voters.stream().filter(it -> it.id() != controller.id).toList();
      requestChange(new RemoveVoter(salt.oneOf(others).id()));
      sim.scheduler.add(
          sim.now + 100 * MS,
          Kind.FAULT,
          controller.id,
          "the controller is removed",
          () -> {
            if (!faults.isHealed()) {
              removeController(faults, salt);
            }
          });
      return true;
    }
    controller.quorum().handleRequest(new RemoveVoter(controller.id), response -> {});
    sim.network.isolate(controller.id, (50 + salt.below(600)) * MS);
    if (salt.happens(0.5)) {
      controller.after(
          3 * MS,
          Kind.FAULT,
          "crash",
          () -> {
            faults.crash(controller, /* losesPower= */ false, salt);
            faults.restartAfter(controller, salt.below(500 * MS));
          });
    }
    sim.coverage.count("controller-removed-itself");
    return true;
  }

  /**
   * Delivers a forged quorum message with an epoch near the maximum, which no election has reached.
   */
  boolean deliverStrayMessage(SeededRandom salt) {
    SimulatedNode to = salt.oneOf(sim.nodes());
    if (!to.isUp()) {
      return false;
    }
    int epoch = Integer.MAX_VALUE - salt.below(3);
    int from = salt.oneOf(sim.nodes()).id;
    to.quorum()
        .handle(
            switch (salt.below(4)) {
              case 0 ->
                  new QuorumInput.ResponseReceived(
                      salt.below(100),
                      FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, from, epoch));
              case 1 ->
                  new QuorumInput.BeginEpochReceived(
                      new BeginQuorumEpoch(epoch, from, to.directory()));
              case 2 ->
                  new QuorumInput.EndEpochReceived(
                      new EndQuorumEpoch(
                          epoch, from, to.directory(), List.of(), ResignationCause.SHUTDOWN));
              default ->
                  new QuorumInput.VoteResponseReceived(
                      new VoteResponse(ErrorCode.NONE, from, epoch, from, false, true));
            });
    return true;
  }

  private SimulatedNode controller() {
    for (SimulatedNode node : sim.nodes()) {
      if (node.isUp() && node.quorum().isActive()) {
        return node;
      }
    }
    return null;
  }
}
