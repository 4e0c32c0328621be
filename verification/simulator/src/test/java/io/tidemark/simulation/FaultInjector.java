package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.plan.PlannedFault.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.List;

/**
 * Carries out one planned fault in a simulation, such as a crash, a network partition or a full
 * disk. It draws the target, severity and duration from the fault's own random generator ({@code
 * salt}), so that leaving out other faults while shrinking a failed run does not change these
 * draws.
 */
final class FaultInjector {
  private final Simulation sim;
  private final FaultScheduler faults;
  private final SeededRandom salt;

  FaultInjector(Simulation sim, FaultScheduler faults, SeededRandom salt) {
    this.sim = sim;
    this.faults = faults;
    this.salt = salt;
  }

  /** Injects the fault, and returns false if the cluster has no suitable target at the moment. */
  boolean inject(Kind kind) {
    switch (kind) {
      case CRASH_AFTER_ACK -> faults.armAfterAck(salt);
      case CRASH_AFTER_VOTE -> faults.armAfterVote(salt);
      case CRASH_AFTER_COMMIT -> faults.armAfterCommit(salt);
      case CRASH_DURING_LARGE_CHANGE -> {
        // A broker that is reported dead gives the controller a large change to make.
        faults.armDuringLargeChange(salt);
        return inject(Kind.FALSE_SUSPICION);
      }
      case LOSE_POWER_EVERYWHERE -> {
        for (SimulatedNode node : sim.nodes()) {
          if (node.isUp()) {
            crash(node, /* losesPower= */ true);
          }
        }
      }
      case CUT_ONE_WAY -> sim.network.disconnect(randomNode().id, randomNode().id, duration());
      case CUT_BOTH_WAYS -> disconnectBothWays(randomNode(), randomNode(), duration());
      case STORM ->
          sim.network.startStorm(
              salt.below(4) * 0.1, salt.below(4) * 0.15, 1 + salt.below(150 * MS), duration());
      case MISDIRECT -> faults.misdirect(duration());
      case DAMAGE -> faults.damage(duration());
      case LAG_BEFORE_CRASH -> {
        return lagBeforeCrash();
      }
      case LAST_REPLICA_FAILS -> {
        return faults.partitions().crashLastInSyncReplica(salt);
      }
      case LEADER_FAILS_DURING_COPY -> {
        return faults.partitions().compaction.crashLeaderDuringCopy(salt);
      }
      case LEADER_CLEANS_DURING_COPY -> {
        return faults.partitions().compaction.compactLeaderDuringCopy(salt);
      }
      case CLEANED_LOG_DIVERGES -> {
        return faults.partitions().compaction.divergeCompactedLog(salt);
      }
      case LATE_PROPOSAL -> faults.partitions().armLateProposal(salt);
      case DEPOSE_PROPOSING_LEADER -> {
        return faults.partitions().deposeLeaderAtItsNextProposal(salt);
      }
      case OVERRULED_CONTROLLER -> {
        return faults.startFigure8Fault(salt);
      }
      case REASSIGN -> {
        return new SimulatedOperator(sim, salt).reassign();
      }
      case ADMINISTER -> {
        return new SimulatedOperator(sim, salt).administer();
      }
      case ABANDON_REASSIGNMENT -> {
        return new SimulatedOperator(sim, salt).abandonReassignment();
      }
      case SHRINK_TO_DEAD_REPLICA -> {
        return new SimulatedOperator(sim, salt).shrinkToDeadReplica();
      }
      case FAIL_SNAPSHOTS -> faults.voters().failSnapshots(10 * duration());
      case CHANGE_VOTERS -> {
        return faults.voters().addOrRemoveVoter(faults, salt);
      }
      case REMOVE_CONTROLLER -> {
        return faults.voters().removeController(faults, salt);
      }
      case STRAY_MESSAGE -> {
        return faults.voters().deliverStrayMessage(salt);
      }
      case JOIN, DRAIN, DIE_FOR_GOOD, RETURN_FROM_OLD_COPY, FORCED_RECOVERY -> {
        return faults.operations.inject(kind, salt);
      }
      case CREATE_TOPIC -> sim.clients.create(faults.newTopic(salt));
      default -> {
        SimulatedNode target = chooseTarget(kind);
        return target != null && injectFault(kind, target);
      }
    }
    return true;
  }

  private boolean injectFault(Kind kind, SimulatedNode node) {
    switch (kind) {
      case CRASH, CRASH_LEADER -> crash(node, /* losesPower= */ false);
      case LOSE_POWER -> crash(node, /* losesPower= */ true);
      case LOSE_CONFIRMED_WRITES -> {
        return faults.lostWrites.inject(node, salt);
      }
      case WIPE_DISK -> {
        if (!faults.voters().mayWipe(node)) {
          return false;
        }
        faults.crash(node, /* losesPower= */ true, salt);
        node.wipe();
        faults.restartAfter(node, downtime());
      }
      case REMOVE_LOG -> {
        List<PartitionId> stored = List.copyOf(node.storedPartitions());
        if (stored.isEmpty()) {
          return false;
        }
        faults.crash(node, /* losesPower= */ false, salt);
        node.deleteLog(salt.oneOf(stored));
        faults.restartAfter(node, downtime());
      }
      case DAMAGE_LOG -> {
        List<PartitionId> stored = List.copyOf(node.storedPartitions());
        if (stored.isEmpty()) {
          return false;
        }
        damageLog(node, salt.oneOf(stored));
      }
      case FULL_DISK -> {
        node.diskFullUntil = sim.now + duration();
        node.showsFreeSpace = salt.happens(0.5);
      }
      case SLOW_DISK -> node.slowDiskUntil = sim.now + 2 * duration();
      case HANGING_DISK -> node.diskHangsUntil = sim.now + 300 * MS + duration();
      case SLOW_NODE -> node.slowUntil = sim.now + 2 * duration();
      case PAUSE -> node.pausedUntil = sim.now + duration();
      case LEAVE -> {
        node.quorum().handle(new QuorumInput.ResignRequested());
        node.broker().leave();
        node.after(
            500 * MS + salt.below(2_000 * MS),
            VirtualTimeScheduler.Kind.FAULT,
            "it waits no longer to leave",
            () -> faults.stopAndRestartLater(node));
      }
      case ISOLATE, ISOLATE_LEADER, ISOLATE_CONTROLLER -> isolate(node);
      case DEPOSE_LEADER -> faults.depose(node, 400 * MS + duration());
      case FALSE_SUSPICION -> {
        SimulatedNode by = randomNode();
        if (!by.isUp() || by == node) {
          return false;
        }
        faults.reportDeath(by, node, node.broker().core().incarnation());
      }
      case CLOCK_JUMP ->
          node.setClock(
              salt.happens(0.7)
                  ? salt.below(salt.happens(0.3) ? 60_000 * MS : 500 * MS)
                  : -salt.below(50 * MS),
              1);
      case WRONG_CLOCK -> sim.clocks.injectWrongClock(node, salt);
      case CLOCK_DRIFT -> node.setClock(0, 0.7 + salt.below(60) * 0.01);
      default -> throw new IllegalStateException("no target is meant for " + kind);
    }
    return true;
  }

  /** Corrupts single batches on most replicas at once, or one log beyond repair. */
  private void damageLog(SimulatedNode node, PartitionId partition) {
    if (salt.happens(0.5)) {
      for (SimulatedNode each : sim.nodes()) {
        SimulatedLog log = each.log(partition);
        if (log != null && !log.batches().isEmpty() && salt.happens(0.8)) {
          log.damage(salt.oneOf(log.batches()));
        }
      }
      return;
    }
    node.damage(partition);
    SimulatedReplica replica = node.broker().replica(partition);
    if (replica == null || replica.isStopped() || salt.happens(0.4)) {
      crash(node, /* losesPower= */ false);
    } else if (salt.happens(0.5)) {
      node.broker().damageFound(replica);
    } else {
      replica.fail();
    }
  }

  /**
   * Chooses the node for this kind of fault, or returns null if the chosen node is down or does not
   * exist.
   */
  private SimulatedNode chooseTarget(Kind kind) {
    SimulatedNode node =
        switch (kind) {
          case CRASH_LEADER, ISOLATE_LEADER, DEPOSE_LEADER -> randomLeader();
          case PAUSE -> salt.happens(0.6) ? randomLeader() : randomNode();
          case ISOLATE_CONTROLLER -> controller();
          case WIPE_DISK -> randomNode();
          default -> salt.happens(0.3) ? randomLeader() : randomNode();
        };
    return node != null && (node.isUp() || kind == Kind.WIPE_DISK) ? node : null;
  }

  /**
   * Isolates a node for long enough to fall out of sync, and crashes a leader just as that node
   * returns.
   */
  private boolean lagBeforeCrash() {
    SimulatedNode leader = randomLeader();
    if (leader == null || !leader.isUp()) {
      return false;
    }
    SimulatedNode follower = randomNode();
    if (follower == leader || !follower.isUp()) {
      return false;
    }
    long nanos = (sim.topology.replication().lagTimeMaxMs() * 3 / 2 + 50) * MS;
    sim.network.isolate(follower.id, nanos);
    leader.after(
        nanos - salt.below(3 * MS),
        VirtualTimeScheduler.Kind.FAULT,
        "crash",
        () -> crash(leader, /* losesPower= */ false));
    return true;
  }

  private SimulatedNode randomNode() {
    return salt.oneOf(sim.nodes());
  }

  private SimulatedNode randomLeader() {
    List<PartitionId> ids = List.copyOf(sim.invariants.partitions().keySet());
    if (ids.isEmpty()) {
      return null;
    }
    PartitionState state = sim.invariants.partition(salt.oneOf(ids)).state();
    return state == null || state.leader() < 0 ? null : sim.node(state.leader());
  }

  private SimulatedNode controller() {
    for (SimulatedNode node : sim.nodes()) {
      if (node.isUp() && node.quorum().isActive()) {
        return node;
      }
    }
    return null;
  }

  private long duration() {
    double brief = sim.mix.has(SimulationFeature.SILENCE) ? 0.3 : 0.7;
    return 20 * MS + salt.below(salt.happens(brief) ? 300 * MS : 2_000 * MS);
  }

  private long downtime() {
    return 5 * MS + salt.below(salt.happens(0.7) ? 150 * MS : 1_500 * MS);
  }

  private void crash(SimulatedNode node, boolean losesPower) {
    faults.crash(node, losesPower, salt);
    faults.restartAfter(node, downtime());
  }

  private void disconnectBothWays(SimulatedNode one, SimulatedNode other, long nanos) {
    sim.network.disconnect(one.id, other.id, nanos);
    sim.network.disconnect(other.id, one.id, nanos);
  }

  /** Disconnects the node from all other nodes, and sometimes from the clients as well. */
  private void isolate(SimulatedNode node) {
    long nanos = duration();
    sim.network.isolate(node.id, nanos);
    if (salt.happens(0.3)) {
      sim.network.disconnect(node.id, CLIENT_ENDPOINT, nanos);
      sim.network.disconnect(CLIENT_ENDPOINT, node.id, nanos);
    }
  }
}
