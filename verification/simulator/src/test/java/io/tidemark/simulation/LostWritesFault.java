package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.controller.partition.OfflineReplicas;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets one disk lose or damage writes that it had confirmed as flushed, usually while all nodes
 * crash. This imitates a volatile write cache, or a flipped bit that makes recovery truncate the
 * log. The node does not notice the loss, and reports a clean restart.
 *
 * <p>No committed record may be lost if an intact complete replica responds within the election's
 * wait. Further faults can prevent that, so this class also observes when each replica's report
 * reaches a controller. A run in which such an election loses records ends with {@link
 * BeyondGuarantee}, and any other loss is a violation.
 */
public final class LostWritesFault {
  /** Ends a run whose faults have exceeded what Tidemark promises to survive. */
  static final class BeyondGuarantee extends RuntimeException {}

  private static final int MAX_LOST_WRITES = 20;

  private final Simulation sim;

  /** The partitions whose metadata may still count on a log that has lost writes. */
  private final Map<PartitionId, Reports> shortened = new HashMap<>();

  /** The registration that the node with the bad disk had before its crash. */
  private RegisteredBroker victim;

  /** When each replica's log end reached each controller, on that controller's clock. */
  private record Reports(Map<Integer, Map<Integer, Long>> byController) {
    Map<Integer, Long> receivedBy(SimulatedNode controller) {
      return byController.computeIfAbsent(controller.id, id -> new HashMap<>());
    }
  }

  LostWritesFault(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Crashes the node, usually together with all others, and removes flushed writes from its logs.
   * Returns false and does nothing if the node is not registered, or if the metadata still relies
   * on a log that an earlier fault has shortened.
   */
  public boolean inject(SimulatedNode node, SeededRandom salt) {
    MetadataImage image = sim.invariants.image();
    RegisteredBroker broker = image.brokers().get(node.id);
    boolean isRegistered = broker != null && broker.epoch() == node.broker().core().brokerEpoch();
    if (!isRegistered || !shortened.isEmpty()) {
      return false;
    }
    victim = broker;
    boolean isOutage = salt.happens(0.8);
    for (SimulatedNode crashing : isOutage ? sim.nodes() : List.of(node)) {
      sim.faults.crash(crashing, /* losesPower= */ false, salt);
      sim.faults.restartAfter(crashing, 5 * MS + salt.below(300 * MS));
    }
    for (PartitionId partition : image.partitionsOn(node.id)) {
      if (node.log(partition) != null
          && !otherCompleteReplicas(image.partition(partition)).isEmpty()) {
        loseWrites(node.log(partition), salt);
        shortened.put(partition, new Reports(new HashMap<>()));
      }
    }
    if (isOutage && haveAllVotersAllMetadata(node)) {
      // A longer loss is detected, and the directory is then treated as an outdated copy.
      long detectedBelow = image.nodes().seenOffset(node.directory());
      if (node.metadata().loseConfirmedWrites(1 + salt.below(MAX_LOST_WRITES), detectedBelow)) {
        sim.coverage.count("confirmed-metadata-lost");
      }
    }
    return true;
  }

  private void loseWrites(SimulatedLog log, SeededRandom salt) {
    int writes = salt.happens(0.3) ? 1 : 1 + salt.below(MAX_LOST_WRITES);
    if (log.loseConfirmedWrites(writes, /* minEndOffset= */ 0)) {
      sim.coverage.count("confirmed-records-lost");
    }
    if (!log.batches().isEmpty() && sim.mix.has(SimulationFeature.ODD) && salt.happens(0.2)) {
      log.damage(salt.oneOf(log.batches()));
    }
  }

  /**
   * Returns whether the quorum survives a loss in this node's metadata log. As in any Raft cluster,
   * that requires every majority to contain another voter that has the lost records.
   */
  private boolean haveAllVotersAllMetadata(SimulatedNode node) {
    // These runs roll back other disks, which would make a second bad one.
    if (sim.mix.has(SimulationFeature.OPERATIONS)) {
      return false;
    }
    LogState log = node.metadata().state();
    long committed = sim.invariants.image().nextOffset();
    return log.voters().size() >= 3
        && log.voters().stream()
            .allMatch(voter -> sim.node(voter.id()).hasVoteOf(voter.directoryId()))
        && sim.nodes().stream()
            .map(each -> each.metadata().state())
            .allMatch(
                other -> other.endOffset() == committed && other.lastEpoch() == log.lastEpoch());
  }

  /** Returns whether the node's log may lack committed records although it counts as complete. */
  boolean hasShortened(SimulatedNode node, PartitionId partition) {
    return shortened.containsKey(partition) && node.id == victim.id();
  }

  /** Notes a request, which shows that the controller has no valid report from this replica. */
  void logEndRequested(SimulatedNode controller, PartitionId partition, int replica) {
    if (shortened.containsKey(partition)) {
      shortened.get(partition).receivedBy(controller).remove(replica);
    }
  }

  void logEndReceived(SimulatedNode controller, ReplicaLogEnd logEnd) {
    if (shortened.containsKey(logEnd.partition())) {
      shortened
          .get(logEnd.partition())
          .receivedBy(controller)
          .putIfAbsent(logEnd.brokerId(), controller.clock());
    }
  }

  /**
   * Follows a committed change of a partition. Once the bad replica has rejoined the ISR or is no
   * longer counted on, the usual invariants apply to it again.
   *
   * @throws BeyondGuarantee if the change loses records that the election could not have found
   */
  void partitionChanged(PartitionId partition, PartitionState before, PartitionState after) {
    Reports reports = shortened.get(partition);
    if (reports == null || !hasVictimRegisteredAgain()) {
      return;
    }
    boolean isElection =
        before.leader() == PartitionState.NO_LEADER && after.leader() != PartitionState.NO_LEADER;
    if (isElection && before.hasAllCommittedRecords(victim.id())) {
      if (!sim.invariants.partition(partition).hasCommittedRecords(sim.node(after.leader()))
          && !mustAwaitIntactReplica(partition, before)
          && wasNoIntactReplicaInTime(before, reports)) {
        throw new BeyondGuarantee();
      }
      reports.byController().clear();
      sim.coverage.count("election-after-lost-writes");
    }
    if (after.isr().contains(victim.id()) || !after.hasAllCommittedRecords(victim.id())) {
      shortened.remove(partition);
    }
  }

  /** Returns whether an intact replica is live, for which the election waits without a limit. */
  private boolean mustAwaitIntactReplica(PartitionId partition, PartitionState state) {
    return OfflineReplicas.minIsr(sim.invariants.image(), partition) > 1
        && otherCompleteReplicas(state).stream().anyMatch(id -> isLive(id, state));
  }

  /**
   * Returns whether the bad replica was the only complete one, or a controller has waited a session
   * timeout after its report without hearing from another that is complete and live.
   */
  private boolean wasNoIntactReplicaInTime(PartitionState state, Reports reports) {
    List<Integer> intact = otherCompleteReplicas(state);
    long timeout = sim.topology.controller().sessionTimeout().toNanos();
    for (SimulatedNode controller : sim.nodes()) {
      Map<Integer, Long> receivedAt = reports.receivedBy(controller);
      if (receivedAt.containsKey(victim.id())) {
        long deadline = receivedAt.get(victim.id()) + timeout;
        boolean heardIntactReplica =
            intact.stream()
                .anyMatch(
                    id -> isLive(id, state) && receivedAt.getOrDefault(id, deadline) < deadline);
        if (controller.clock() >= deadline && !heardIntactReplica) {
          return true;
        }
      }
    }
    return intact.isEmpty();
  }

  private boolean hasVictimRegisteredAgain() {
    RegisteredBroker broker = sim.invariants.image().brokers().get(victim.id());
    return broker == null || broker.epoch() != victim.epoch();
  }

  private boolean isLive(int replica, PartitionState state) {
    return sim.invariants.image().brokers().get(replica).isEligible()
        && !state.offline().contains(replica);
  }

  private List<Integer> otherCompleteReplicas(PartitionState state) {
    return state.replicas().stream()
        .filter(id -> id != victim.id() && state.hasAllCommittedRecords(id))
        .toList();
  }
}
