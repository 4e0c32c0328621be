package io.tidemark.simulation;

import io.tidemark.common.PartitionState;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.NodeState;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.QuorumEffect;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The onlooker who sees all disks and processes at once, and judges them by part 7 of
 * docs/internals/protocol.md. Looks only at what a step touched.
 */
final class Invariants {
  private final Simulation sim;
  private QuorumWatch quorum;
  private final Map<PartitionId, PartitionWatch> partitions = new LinkedHashMap<>();
  private MetadataImage image = MetadataImage.EMPTY;

  Invariants(Simulation sim) {
    this.sim = sim;
    this.quorum = new QuorumWatch(sim, this);
  }

  /** All committed metadata, even if no node knows it. */
  MetadataImage image() {
    return image;
  }

  QuorumWatch quorum() {
    return quorum;
  }

  Map<PartitionId, PartitionWatch> partitions() {
    return partitions;
  }

  PartitionWatch partition(PartitionId id) {
    return partitions.computeIfAbsent(id, key -> new PartitionWatch(sim, key));
  }

  void newDisk(UUID directory, SimulatedLog metadata) {
    quorum.newDisk(directory, metadata);
  }

  void replicaStepped(ReplicaShell replica) {
    partition(replica.partition).stepped(replica);
  }

  void quorumEffect(QuorumShell member, QuorumEffect effect) {
    quorum.of(member.node).effect(member, effect);
  }

  void quorumStepped(QuorumShell member) {
    quorum.of(member.node).stepped(member);
  }

  MetadataImage imageAt(QuorumShell member, long highWatermark) {
    return quorum.of(member.node).imageAt(member, highWatermark);
  }

  /** The process has ended; what its disk lost is not known before it is asked for. */
  void ended(Node node) {
    sim.trace.mix(node.id);
  }

  /** A forced recovery has made the survivor's log the history of the cluster. */
  void recovered(SimulatedLog log, MetadataImage newer) {
    quorum = quorum.recovered(log, newer);
    MetadataImage older = image;
    image = newer;
    newer.partitions().forEach((id, state) -> partition(id).changed(older.partition(id), state));
  }

  private void usesOnlyActiveNodes(PartitionState before, PartitionState after) {
    for (int node : after.replicas()) {
      NodeState.Mode mode = image.nodes().of(node).mode();
      if (mode != NodeState.Mode.ACTIVE && (before == null || !before.replicas().contains(node))) {
        throw new Violation(
            "51", "node %s is %s, and gets a replica: %s".formatted(node, mode, after));
      }
    }
  }

  void noteIfForgotten(Node node) {
    Broker broker = image.brokers().get(node.id);
    boolean isKnown = broker != null && broker.directoryId().equals(node.directory());
    if (!isKnown && image.nodes().seenOffset(node.directory()) == 0) {
      node.forgotten();
    }
  }

  /** A batch of the metadata is committed. */
  void committed(MetadataImage newer) {
    MetadataImage older = image;
    image = newer;
    sim.upgrades.committed(older, newer);
    for (Node node : sim.nodes()) {
      Broker broker = newer.brokers().get(node.id);
      Broker before = older.brokers().get(node.id);
      noteIfForgotten(node);
      if (broker != null && (before == null || !before.equals(broker))) {
        brokerChanged(node, before, broker);
      }
    }
    for (Map.Entry<PartitionId, PartitionState> entry : newer.partitions().entrySet()) {
      PartitionState before = older.partition(entry.getKey());
      if (entry.getValue() != before) {
        usesOnlyActiveNodes(before, entry.getValue());
        partition(entry.getKey()).changed(before, entry.getValue());
      }
    }
    if (newer.brokers() != older.brokers()) {
      newer.partitions().keySet().forEach(id -> partition(id).isWellFormed());
    }
  }

  private void brokerChanged(Node node, Broker before, Broker broker) {
    if (before != null && broker.epoch() < before.epoch()) {
      throw new Violation("9", "the epoch of broker %s went back".formatted(node.id));
    }
    if (node.isOldCopy
        && node.isUp()
        && broker.eligible()
        && broker.incarnation().equals(node.broker().core().incarnation())) {
      throw new Violation("50", node + " is in service on an old copy of its directory");
    }
    sim.coverage.count(broker.fenced() ? "broker-fenced" : "broker-unfenced");
    if (before != null && before.epoch() == broker.epoch()) {
      return;
    }
    if (node.broker() != null && node.broker().core().incarnation().equals(broker.incarnation())) {
      image.partitionsOn(node.id).forEach(id -> isNotTrusted(node, id));
    }
    node.registered(broker.incarnation());
  }

  /** A replica that may have lost records has to get them again before it counts. */
  private void isNotTrusted(Node node, PartitionId id) {
    boolean removed = node.removed().contains(id);
    if (!node.isUnclean() && !removed) {
      return;
    }
    sim.coverage.count(removed ? "registered-without-log" : "registered-unclean");
    PartitionState state = image.partition(id);
    if (state.isr().contains(node.id) || state.elr().contains(node.id)) {
      throw new Violation(
          "11", "%s may have lost records and is in sync in %s".formatted(node, state));
    }
  }

  /** Whether a partition of the topic cannot be led by anyone. */
  boolean isAnyOffline(String topic) {
    return image.partitionsOf(topic).stream()
        .anyMatch(id -> image.partition(id).leader() == PartitionState.NO_LEADER);
  }

  /** Everything once more, when all is at rest. */
  void atRest() {
    partitions.values().forEach(PartitionWatch::atRest);
  }
}
