package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.plan.PlannedFault;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.List;
import java.util.UUID;
import java.util.function.IntPredicate;

/**
 * Changes the membership of a simulated cluster: nodes join, are drained, fail permanently, or
 * restart from an outdated copy of their disk. It also performs a forced recovery, in which an
 * operator rebuilds the controller quorum from one surviving node and accepts the loss of data.
 *
 * <p>After the faults end, it checks that the controller has by itself moved replicas and quorum
 * votes off dead and drained nodes, and has added those that were missing.
 */
public final class NodeLifecycleFaults implements Workload {
  /**
   * The last node stores no replicas. With one node dead and one drained, three are left that do.
   */
  static final int NODES = 6;

  static final int FIRST_NODES = 4;

  public static final List<String> COVERAGE =
      List.of(
          "fault-join",
          "fault-drain",
          "fault-die-for-good",
          "quorum-recovered",
          "old-copy-noticed",
          "generation-learned",
          "voter-healed");

  private final Simulation sim;
  private SimulatedNode drained;
  private long nextOperatorCheckNanos;
  public boolean hadForcedRecovery;

  NodeLifecycleFaults(Simulation sim) {
    this.sim = sim;
  }

  boolean joinsLater(int node) {
    return sim.mix.has(SimulationFeature.OPERATIONS)
        && node > (sim.mix.has(SimulationFeature.GROWTH) ? 1 : FIRST_NODES);
  }

  @Override
  public void start(SeededRandom random) {
    if (sim.mix.has(SimulationFeature.GROWTH)) {
      reconfigureFirstNodeLater(random);
    }
    for (SimulatedNode node : sim.nodes().subList(0, FIRST_NODES)) {
      if (!node.hasJoined) {
        sim.scheduler.add(
            sim.now + random.below(2_500 * MS),
            VirtualTimeScheduler.Kind.FAULT,
            node.id,
            "the cluster grows",
            () -> join(node));
      }
    }
  }

  /**
   * Schedules a restart of the first node with the full list of voters, without which the cluster
   * cannot grow.
   */
  private void reconfigureFirstNodeLater(SeededRandom random) {
    SimulatedNode first = sim.node(1);
    sim.scheduler.add(
        sim.now + 200 * MS + random.below(1_000 * MS),
        VirtualTimeScheduler.Kind.FAULT,
        first.id,
        "the first node gets the full list of voters",
        () -> {
          if (sim.invariants.image().nextOffset() == 0) {
            reconfigureFirstNodeLater(random);
          } else if (first.isUp()) {
            first.crash();
            first.start();
          }
        });
  }

  /**
   * Returns the voters in this node's configuration. In a growing cluster, the first node lists
   * only itself until it has formed the cluster.
   */
  List<String> listedVoters(SimulatedNode node) {
    boolean isFirstStart = node.id == 1 && sim.invariants.image().nextOffset() == 0;
    return sim.mix.has(SimulationFeature.GROWTH) && isFirstStart
        ? List.of(node.address)
        : sim.voterAddresses;
  }

  RegisterBroker withMode(RegisterBroker registration) {
    return registration.brokerId() == NODES
        ? BrokerFixtures.withoutStorage(registration)
        : registration;
  }

  /** Injects the fault on a random node, and returns false if that node is not suitable. */
  boolean inject(PlannedFault.Kind kind, SeededRandom salt) {
    SimulatedNode node = sim.node(1 + salt.below(NODES - 1));
    return switch (kind) {
      case JOIN -> join(sim.node(FIRST_NODES + 1 + salt.below(NODES - FIRST_NODES)));
      case DRAIN -> drain(node, salt);
      case DIE_FOR_GOOD -> killPermanently(node, salt);
      case RETURN_FROM_OLD_COPY -> copyDisk(node, salt);
      case FORCED_RECOVERY -> scheduleForcedRecovery(node, salt);
      default -> throw new IllegalArgumentException(kind.toString());
    };
  }

  private static boolean join(SimulatedNode node) {
    if (node.hasJoined) {
      return false;
    }
    node.hasJoined = true;
    node.start();
    return true;
  }

  boolean drain(SimulatedNode node, SeededRandom salt) {
    drained = drained == null ? node : drained;
    sim.clients.sendToController(
        salt.happens(0.8)
            ? new ControllerRequest.DrainBroker(drained.id)
            : new ControllerRequest.ActivateBroker(drained.id),
        response -> {});
    return true;
  }

  /**
   * Plays an operator who drains a dead node if the status asks for it, because the controller does
   * not give up a log that a provisional leader's has never been compared with.
   */
  @Override
  public void checkStep() {
    if (!sim.faults.isHealed() || sim.now < nextOperatorCheckNanos) {
      return;
    }
    nextOperatorCheckNanos = sim.now + 500 * MS;
    MetadataImage image = sim.invariants.image();
    image.partitions().values().stream()
        .filter(PartitionState::provisional)
        .flatMap(state -> state.elr().stream())
        .filter(id -> sim.node(id).isDead && image.nodes().stateOf(id).lost())
        .findAny()
        .ifPresent(
            id ->
                sim.clients.sendToController(
                    new ControllerRequest.DrainBroker(id), response -> {}));
  }

  private boolean killPermanently(SimulatedNode node, SeededRandom salt) {
    if (!node.isUp()
        || sim.nodes().stream().anyMatch(it -> it.isDead)
        || !sim.faults.voters().mayWipe(node)) {
      return false;
    }
    sim.faults.crash(node, /* losesPower= */ true, salt);
    node.wipe();
    node.isDead = true;
    return true;
  }

  private boolean copyDisk(SimulatedNode node, SeededRandom salt) {
    // A copy of a single voter elects itself, before any other node can tell it.
    if (!node.isUp() || node.isOldCopy || node.metadata().state().voters().size() == 1) {
      return false;
    }
    restoreLater(
        node,
        node.directory(),
        node.generation,
        node.metadata().state().endOffset(),
        node.copyDisk(),
        salt);
    return true;
  }

  /**
   * Puts the old copy back once all other nodes have seen a newer state of the disk. Before that,
   * no protocol could detect the copy.
   */
  private void restoreLater(
      SimulatedNode node,
      UUID directory,
      long generation,
      long end,
      Runnable restore,
      SeededRandom salt) {
    sim.scheduler.add(
        sim.now + 50 * MS,
        VirtualTimeScheduler.Kind.FAULT,
        node.id,
        "an old copy is restored",
        () -> {
          if (sim.faults.isHealed()
              || !node.hasVoteOf(directory)
              || node.generation != generation) {
            return;
          }
          boolean isSeen =
              sim.nodes().stream()
                  .filter(it -> it != node && it.hasJoined && !it.isDead)
                  .allMatch(
                      it ->
                          it.generation == generation
                              && it.isUp()
                              && !it.isOldCopy
                              && sim.invariants
                                      .imageAt(it.quorum(), it.metadata().state().highWatermark())
                                      .nodes()
                                      .seenOffset(directory)
                                  > end);
          if (!isSeen || !node.isUp() || !sim.faults.voters().mayWipe(node)) {
            restoreLater(node, directory, generation, end, restore, salt);
            return;
          }
          // Often the others stop, too, so that the copy may be needed for a majority.
          for (SimulatedNode each : salt.happens(0.5) ? sim.nodes() : List.of(node)) {
            sim.faults.crash(each, /* losesPower= */ false, salt);
            sim.faults.restartAfter(each, salt.below(400 * MS));
          }
          restore.run();
          sim.invariants.noteIfForgotten(node);
        });
  }

  /**
   * Schedules a forced recovery. The survivor is isolated until then, so that it misses records and
   * metadata changes.
   */
  private boolean scheduleForcedRecovery(SimulatedNode survivor, SeededRandom salt) {
    long nanos = salt.below(1_500 * MS);
    sim.network.isolate(survivor.id, nanos);
    sim.scheduler.add(
        sim.now + nanos,
        VirtualTimeScheduler.Kind.FAULT,
        survivor.id,
        "a forced recovery",
        () -> {
          if (!sim.faults.isHealed() && performForcedRecovery(survivor, salt)) {
            sim.coverage.count("quorum-recovered");
            sim.workloads.forEach(workload -> workload.recordsMayBeLost(topic -> true));
          }
        });
    return true;
  }

  /**
   * Stops all nodes, rebuilds the quorum from the survivor's log, and restarts the nodes, some with
   * wiped disks. Returns false and does nothing if the cluster is not in a suitable state.
   */
  boolean performForcedRecovery(SimulatedNode survivor, SeededRandom salt) {
    MetadataImage image = imageOf(survivor.metadata());
    boolean isUsable =
        image.brokers().containsKey(survivor.id)
            && !survivor.hasUnreportedLoss()
            // A recovered cluster refuses to begin a restore: the operator takes empty directories.
            && (sim.restored == null || image.nextProducerId() > 0)
            // The clients and checkers cannot do without their topics and partitions.
            && image
                .partitions()
                .keySet()
                .containsAll(sim.invariants.image().partitions().keySet());
    // A single voter is a quorum without asking anybody.
    boolean isAnyAlone =
        sim.nodes().stream()
            .anyMatch(
                it ->
                    it.metadata().state().voters().size() == 1
                        || it.metadata().stateWithInFlight().voters().size() == 1);
    if (hadForcedRecovery
        || isAnyAlone
        || !isUsable
        || sim.node(1).metadata().state().voters().isEmpty()) {
      return false;
    }
    hadForcedRecovery = true;
    for (SimulatedNode node : sim.nodes()) {
      sim.faults.crash(node, /* losesPower= */ false, salt);
      if (node != survivor && node.id > 1 && salt.happens(0.3)) {
        node.wipe();
      }
      if (node != survivor && node.metadata().state().endOffset() == 0) {
        // The survivor may not know that this directory ever had more, and no ISR counts any more.
        node.markDirectoryForgotten();
      }
      sim.faults.restartAfter(node, salt.below(300 * MS));
    }
    SimulatedLog log = survivor.metadata();
    image = imageOf(log);
    Voter voter =
        new Voter(survivor.id, survivor.directory(), image.brokers().get(survivor.id).address());
    QuorumLogSnapshot snapshot = ForcedQuorumRecovery.createSnapshot(log.state(), image, voter);

    survivor.generation = ForcedQuorumRecovery.nextGeneration(survivor.generation, sim.now / MS);
    log.beginWrite(new LogEvent.SnapshotInstalled(snapshot));
    log.completeWrite();
    log.flush();
    sim.invariants.handleForcedRecovery(
        log,
        MetadataSnapshotCodec.load(snapshot.content(), snapshot.endOffset(), sim.metadata::decode));
    return true;
  }

  private MetadataImage imageOf(SimulatedLog log) {
    QuorumLogSnapshot snapshot = log.state().snapshot();
    MetadataImage image =
        snapshot.endOffset() == 0
            ? MetadataImage.EMPTY
            : MetadataSnapshotCodec.load(
                snapshot.content(), snapshot.endOffset(), sim.metadata::decode);
    for (SimulatedBatch batch : log.batches()) {
      image = batch.base() == image.nextOffset() ? sim.metadata.apply(image, batch.batch()) : image;
    }
    return image;
  }

  /**
   * Returns whether to block requests between two nodes from before a forced recovery. Old voters
   * that reach only each other would form a quorum, which no protocol can prevent, so they stay
   * apart until both have heard of the recovery.
   */
  boolean keepsApart(SimulatedNode one, SimulatedNode other) {
    return hadForcedRecovery
        && one.generation == 0
        && other.generation == 0
        && !(one.hasHeardOfRecovery && other.hasHeardOfRecovery);
  }

  /**
   * Describes a replica or voter that the controller still has to move or add, or returns null if
   * there is none.
   */
  @Override
  public String describePending() {
    MetadataImage image = sim.invariants.image();
    IntPredicate stays =
        id -> !sim.node(id).isDead && image.nodes().stateOf(id).mode() == NodeState.Mode.ACTIVE;
    for (PartitionState state : image.partitions().values()) {
      if (state.leader() != PartitionState.NO_LEADER
          && !state.replicas().stream().allMatch(stays::test)) {
        return "a replica has not moved: " + state;
      }
    }
    for (ClusterTopology.TopicSpec topic : sim.topology.topics()) {
      for (PartitionId id : image.partitionsOf(topic.name())) {
        PartitionState state = image.partition(id);
        if (state.leader() != PartitionState.NO_LEADER
            && !state.pinned()
            && state.replicas().size() < topic.replicas()) {
          return "a partition has not grown: " + state;
        }
      }
    }
    SimulatedNode any = sim.nodes().stream().filter(SimulatedNode::isUp).findFirst().orElseThrow();
    List<Voter> voters = any.quorum().core().voters();
    boolean hasSuccessor =
        sim.nodes().stream()
            .anyMatch(
                node -> stays.test(node.id) && voters.stream().noneMatch(it -> it.id() == node.id));
    for (Voter voter : voters) {
      boolean isBroken =
          stays.test(voter.id())
              ? !sim.node(voter.id()).hasVoteOf(voter.directoryId())
              : hasSuccessor && image.brokers().containsKey(voter.id());
      if (isBroken) {
        return "voter " + voter + " is not replaced";
      }
    }
    boolean isReduced =
        image.nodes().states().values().stream()
            .anyMatch(it -> it.vote() == NodeState.Vote.REMOVED);
    if (voters.size() < 3 && !isReduced) {
      return "the quorum has not grown: " + voters;
    }
    boolean isOwed =
        sim.nodes().stream()
            .anyMatch(
                it ->
                    stays.test(it.id)
                        && image.nodes().stateOf(it.id).takesVoteOf() != NodeState.NOBODY);
    return isOwed || !ReassignmentPlanner.plan(image).moves().isEmpty()
        ? "not healed: " + image.nodes()
        : null;
  }
}
