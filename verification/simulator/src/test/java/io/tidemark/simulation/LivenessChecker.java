package io.tidemark.simulation;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.model.SimulatedBatch;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Decides whether a simulated cluster has recovered after fault injection has ended. The safety
 * checks alone would accept a cluster that is stuck forever.
 *
 * <p>Recovery means that there is an active controller, all surviving brokers are in service with
 * the latest metadata, every partition with an electable replica has a leader and all replicas in
 * sync, and no {@link Workload} is still waiting.
 */
final class LivenessChecker {
  private static final int CALLS_PER_CHECK = 25;

  private final Simulation sim;
  private int calls;

  LivenessChecker(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Returns whether the cluster has recovered. To save time, only every 25th call really checks.
   */
  boolean hasRecovered() {
    return ++calls % CALLS_PER_CHECK == 0 && describePending() == null;
  }

  /** Describes the first thing that has not recovered yet, or returns null. */
  String describePending() {
    if (sim.scheduler.hasPending(VirtualTimeScheduler.Kind.FAULT)) {
      return "a fault that began before the healing is not over";
    }
    MetadataImage image = sim.invariants.image();
    if (sim.nodes().stream().noneMatch(node -> node.isUp() && node.quorum().isActive())) {
      return "no controller";
    }
    for (SimulatedNode node : sim.nodes()) {
      if (node.isDead) {
        RegisteredBroker dead = image.brokers().get(node.id);
        if (dead != null && !dead.fenced()) {
          return node + " is dead, but not fenced";
        }
        continue;
      }
      if (!node.isUp() || node.quorum().image().nextOffset() != image.nextOffset()) {
        return node + " does not know the newest metadata";
      }
      RegisteredBroker broker = image.brokers().get(node.id);
      if (broker == null
          || !broker.isEligible()
          || broker.epoch() != node.broker().core().brokerEpoch()) {
        return node + " is not in service: " + broker;
      }
      if (!node.broker().isInTouch()) {
        return node + " waits for the controller";
      }
    }
    for (ClusterTopology.TopicSpec topic : sim.topology.topics()) {
      if (!image.topicsByName().containsKey(topic.name())) {
        return "no topic " + topic.name();
      }
    }
    for (Map.Entry<PartitionId, PartitionState> entry : image.partitions().entrySet()) {
      String missing = describePendingOf(entry.getKey(), entry.getValue(), image);
      if (missing != null) {
        return missing;
      }
    }
    return sim.workloads.stream()
        .map(Workload::describePending)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private boolean hasOldLog(int node, PartitionId id) {
    SimulatedLog log = sim.node(node).log(id);
    return node == sim.invariants.image().nodes().survivor()
            && !sim.invariants.image().partition(id).recovering()
        || log != null && log.state().endOffset() > 0;
  }

  private String describePendingOf(PartitionId id, PartitionState state, MetadataImage image) {
    List<Integer> intactReplicas =
        state.replicas().stream()
            .filter(it -> !sim.node(it).isDamaged(id) && !sim.node(it).isDead)
            .toList();
    if (state.leader() == PartitionState.NO_LEADER) {
      boolean isAllowed = image.topicsById().get(id.topicId()).config().uncleanLeaderElection();
      boolean haveAllReturned =
          !state.lastKnownElr().isEmpty() && intactReplicas.equals(state.replicas());
      // After a forced recovery, a partition whose replicas are all new waits for the operator.
      boolean unclean =
          state.uncleanEpoch() > state.leaderEpoch()
              ? intactReplicas.equals(state.replicas()) && isAllowed
                  || intactReplicas.stream().anyMatch(it -> hasOldLog(it, id))
              : isAllowed || haveAllReturned;
      boolean hopeless =
          intactReplicas.stream().noneMatch(it -> unclean || state.hasAllCommittedRecords(it));
      return hopeless ? null : "no leader: " + state;
    }
    SimulatedReplica leader = sim.node(state.leader()).broker().replica(id);
    if (leader == null || !leader.core().isLeader()) {
      return sim.node(state.leader()) + " does not lead: " + state;
    }
    // A damaged log is kept if no intact in-sync replica can replace it.
    boolean canBeFilled = intactReplicas.stream().anyMatch(state.isr()::contains);
    if (canBeFilled && intactReplicas.size() < state.replicas().size()) {
      return "not all damaged logs are filled again: " + state;
    }
    if (state.isr().size() < state.replicas().size()) {
      return "not all are in sync: " + state;
    }
    if (!state.adding().isEmpty() || !state.removing().isEmpty() || state.recovering()) {
      return "not settled: " + state;
    }
    LogState log = leader.log.state();
    for (int member : state.replicas()) {
      SimulatedReplica replica = sim.node(member).broker().replica(id);
      if (replica == null || replica.core().log() == null) {
        return sim.node(member) + " has no replica of " + id;
      }
      for (SimulatedBatch lost : replica.log.unreadableBatches()) {
        if (state.replicas().stream()
            .anyMatch(it -> sim.node(it).intactCopy(id, lost.base(), lost.epoch()) != null)) {
          return "%s lacks %s, of which another replica has a copy"
              .formatted(sim.node(member), lost);
        }
      }
      if (replica.log.state().endOffset() != log.endOffset()
          || replica.core().highWatermark() != log.endOffset()) {
        return "%s has %s, the leader %s".formatted(sim.node(member), replica.log, leader.log);
      }
    }
    return null;
  }
}
