package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LARGE_CHANGES_ARE_COMPLETED;
import static io.tidemark.simulation.engine.ClusterInvariant.ONE_LEADER_PER_EPOCH;
import static io.tidemark.simulation.engine.ClusterInvariant.ONLY_ACTIVE_NODES_GET_REPLICAS;
import static io.tidemark.simulation.engine.ClusterInvariant.REPLICA_WITH_DATA_LOSS_IS_NOT_ELECTABLE;
import static io.tidemark.simulation.engine.ClusterInvariant.STALE_DIRECTORY_IS_DETECTED;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.simulation.engine.InvariantViolation;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Checks the safety of replication and metadata in a simulation, against the invariants in {@code
 * docs/internals/protocol.md}. Unlike any node, it sees all disks and processes at once, and so
 * always knows what is committed.
 *
 * <p>Simulated replicas and quorum members report each of their steps here, so only what has
 * changed is checked. This class checks broker registrations and replica placement, and delegates
 * the rest to {@link QuorumChecker} and one {@link PartitionChecker} per partition.
 */
public final class InvariantChecker {
  private final Simulation sim;
  private QuorumChecker quorum;
  private final Map<PartitionId, PartitionChecker> partitions = new LinkedHashMap<>();
  private MetadataImage image = MetadataImage.EMPTY;

  InvariantChecker(Simulation sim) {
    this.sim = sim;
    this.quorum = new QuorumChecker(sim, this);
  }

  /** Returns all committed metadata, even if no node has applied it yet. */
  public MetadataImage image() {
    return image;
  }

  Map<PartitionId, PartitionChecker> partitions() {
    return partitions;
  }

  PartitionChecker partition(PartitionId id) {
    return partitions.computeIfAbsent(id, key -> new PartitionChecker(sim, key));
  }

  void registerDisk(UUID directory, SimulatedLog metadata) {
    quorum.registerDisk(directory, metadata);
  }

  void checkReplicaStep(SimulatedReplica replica) {
    partition(replica.partition).checkStep(replica);
  }

  void checkQuorumEffect(SimulatedQuorumMember member, QuorumEffect effect) {
    quorum.of(member.node).checkEffect(member, effect);
  }

  void checkQuorumStep(SimulatedQuorumMember member) {
    quorum.of(member.node).checkStep(member);
  }

  MetadataImage imageAt(SimulatedQuorumMember member, long highWatermark) {
    return quorum.of(member.node).imageAt(member, highWatermark);
  }

  /** Notes that the node's process has stopped. Its disk has not lost anything yet. */
  void recordProcessExit(SimulatedNode node) {
    sim.trace.mix(node.id);
    partitions.values().forEach(partition -> partition.recordProcessExit(node));
  }

  /** Makes the survivor's metadata log the reference for all checks after a forced recovery. */
  void handleForcedRecovery(SimulatedLog log, MetadataImage newer) {
    quorum = quorum.afterForcedRecovery(log, newer);
    MetadataImage older = image;
    image = newer;
    newer
        .partitions()
        .forEach((id, state) -> partition(id).checkStateChange(older.partition(id), state));
  }

  private void checkUsesOnlyActiveNodes(PartitionState before, PartitionState after) {
    for (int node : after.replicas()) {
      NodeState.Mode mode = image.nodes().stateOf(node).mode();
      if (mode != NodeState.Mode.ACTIVE && (before == null || !before.replicas().contains(node))) {
        throw new InvariantViolation(
            ONLY_ACTIVE_NODES_GET_REPLICAS,
            "node %s is %s, and gets a replica: %s".formatted(node, mode, after));
      }
    }
  }

  void noteIfForgotten(SimulatedNode node) {
    RegisteredBroker broker = image.brokers().get(node.id);
    boolean isKnown = broker != null && broker.directoryId().equals(node.directory());
    if (!isKnown && image.nodes().seenOffset(node.directory()) == 0) {
      node.markDirectoryForgotten();
    }
  }

  /**
   * Checks the changes to brokers and partitions in a newly committed batch of the metadata log.
   */
  void checkCommittedMetadata(MetadataImage newer) {
    MetadataImage older = image;
    image = newer;
    sim.upgrades.checkCommittedMetadata(older, newer);
    checkFencingIsCompletedFirst(older, newer);
    for (SimulatedNode node : sim.nodes()) {
      RegisteredBroker broker = newer.brokers().get(node.id);
      RegisteredBroker before = older.brokers().get(node.id);
      noteIfForgotten(node);
      if (broker != null && (before == null || !before.equals(broker))) {
        brokerChanged(node, before, broker);
      }
    }
    for (Map.Entry<PartitionId, PartitionState> entry : newer.partitions().entrySet()) {
      PartitionState before = older.partition(entry.getKey());
      if (entry.getValue() != before) {
        checkUsesOnlyActiveNodes(before, entry.getValue());
        partition(entry.getKey()).checkRemovedReplicas(before, entry.getValue());
        partition(entry.getKey()).checkStateChange(before, entry.getValue());
      }
    }
    if (newer.deletedTopics() != older.deletedTopics()) {
      partitions.keySet().stream()
          .filter(newer::isDeleted)
          .forEach(id -> partition(id).markDeleted());
    }
    if (newer.brokers() != older.brokers()) {
      newer.partitions().keySet().forEach(id -> partition(id).checkWellFormed());
    }
  }

  /** Returns whether the committed metadata ends between two batches of one change. */
  boolean isInLargeChange() {
    return !image.openTransaction().isEmpty() || !fencedInSyncBrokers(image).isEmpty();
  }

  private static Set<Integer> fencedInSyncBrokers(MetadataImage image) {
    return image.partitions().values().stream()
        .flatMap(state -> state.isr().stream())
        .filter(id -> image.requireBroker(id).fenced())
        .collect(Collectors.toSet());
  }

  /** Checks that a batch after an unfinished fencing does nothing else than to continue it. */
  private void checkFencingIsCompletedFirst(MetadataImage older, MetadataImage newer) {
    if (!newer.openTransaction().isEmpty()) {
      sim.coverage.count("transaction-unfinished");
    }
    Set<Integer> fenced = fencedInSyncBrokers(older);
    if (fenced.isEmpty()) {
      return;
    }
    sim.coverage.count("fencing-unfinished");
    boolean isFinished = Collections.disjoint(fenced, fencedInSyncBrokers(newer));
    for (RegisteredBroker broker : newer.brokers().values()) {
      RegisteredBroker before = older.brokers().get(broker.id());
      boolean hasRegistered = before == null || before.epoch() != broker.epoch();
      if (hasRegistered ? !isFinished : before.fenced() != broker.fenced()) {
        throw unfinishedFencing(fenced, "broker %s changes its status".formatted(broker.id()));
      }
    }
    for (var entry : newer.partitions().entrySet()) {
      PartitionState before = older.partition(entry.getKey());
      PartitionState after = entry.getValue();
      if (after != before
          && (before == null
              || !before.isr().containsAll(after.isr())
              || !Collections.disjoint(fenced, after.isr()))) {
        throw unfinishedFencing(fenced, "%s becomes %s".formatted(before, after));
      }
    }
  }

  private static InvariantViolation unfinishedFencing(Set<Integer> fenced, String event) {
    return new InvariantViolation(
        LARGE_CHANGES_ARE_COMPLETED,
        "the fenced brokers %s are still in an ISR when %s".formatted(fenced, event));
  }

  private void brokerChanged(SimulatedNode node, RegisteredBroker before, RegisteredBroker broker) {
    if (before != null && broker.epoch() < before.epoch()) {
      throw new InvariantViolation(
          ONE_LEADER_PER_EPOCH, "the epoch of broker %s went back".formatted(node.id));
    }
    if (node.isOldCopy
        && node.isUp()
        && broker.isEligible()
        && broker.incarnation().equals(node.broker().core().incarnation())) {
      throw new InvariantViolation(
          STALE_DIRECTORY_IS_DETECTED, node + " is in service on an old copy of its directory");
    }
    sim.coverage.count(broker.fenced() ? "broker-fenced" : "broker-unfenced");
    if (before != null && before.epoch() == broker.epoch()) {
      return;
    }
    if (node.broker() != null && node.broker().core().incarnation().equals(broker.incarnation())) {
      image.partitionsOn(node.id).forEach(id -> checkNotElectableAfterLoss(node, id));
    }
    node.registered(broker.incarnation());
  }

  /** Checks that a replica which may have lost records is neither in sync nor eligible to lead. */
  private void checkNotElectableAfterLoss(SimulatedNode node, PartitionId id) {
    boolean removed = node.removed().contains(id);
    if (!node.isUnclean() && !removed) {
      return;
    }
    sim.coverage.count(removed ? "registered-without-log" : "registered-unclean");
    PartitionState state = image.partition(id);
    if (state.isr().contains(node.id) || state.elr().contains(node.id)) {
      throw new InvariantViolation(
          REPLICA_WITH_DATA_LOSS_IS_NOT_ELECTABLE,
          "%s may have lost records and is in sync in %s".formatted(node, state));
    }
  }

  /** Returns whether any partition of the topic has no leader. */
  boolean isAnyOffline(String topic) {
    return image.partitionsOf(topic).stream()
        .anyMatch(id -> image.partition(id).leader() == PartitionState.NO_LEADER);
  }

  /** Verifies all partitions' logs once more, after the cluster has recovered. */
  void checkAfterRecovery() {
    partitions.values().forEach(PartitionChecker::checkAfterRecovery);
  }
}
