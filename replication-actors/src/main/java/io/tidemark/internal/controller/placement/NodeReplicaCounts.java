package io.tidemark.internal.controller.placement;

import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.pcollections.HashTreePSet;

/**
 * Counts the replicas that each node will have after all running and planned reassignments, and
 * uses these counts to choose destinations for {@code ReassignmentPlanner}. The choice also
 * considers racks, disk space, and which nodes run a topic's state machine type.
 *
 * <p>Partitions that an operator has assigned by hand (pinned partitions) are not counted, so that
 * a manual assignment causes no other partition to move.
 */
public final class NodeReplicaCounts {
  private record TopicOnNode(UUID topicId, int node) {}

  private final MetadataImage image;

  /** The IDs of the running nodes that have storage and are not being drained. */
  private final List<Integer> nodes;

  private final boolean hasMultipleRacks;
  private final Map<Integer, Integer> countsByNode = new HashMap<>();
  private final Map<TopicOnNode, Integer> countsByTopic = new HashMap<>();
  private final Set<PartitionId> moved = new HashSet<>();

  /** The nodes with offline replicas. Their disks may not work. */
  private final Set<Integer> degradedNodes = new HashSet<>();

  /**
   * By topic ID, the nodes that run the topic's state machine type, or else those that have the
   * services for an internal topic. A topic that all nodes or none can serve has no entry.
   */
  private final Map<UUID, List<Integer>> hosts = new LinkedHashMap<>();

  NodeReplicaCounts(MetadataImage image) {
    this.image = image;
    this.nodes =
        image.activeBrokers().stream()
            .filter(RegisteredBroker::isEligible)
            .map(RegisteredBroker::id)
            .toList();
    this.hasMultipleRacks = countRacks(nodes) > 1;
    for (String topic : image.hostings().keySet()) {
      List<Integer> running =
          image.hostsOf(topic).stream()
              .map(StateMachineHosts.Host::brokerId)
              .filter(nodes::contains)
              .toList();
      if (TopicName.isStateMachineTopic(topic)
          && !running.isEmpty()
          && running.size() < nodes.size()) {
        hosts.put(image.requireTopic(topic).id(), running);
      }
    }
    if (nodes.stream().anyMatch(node -> image.nodes().stateOf(node).withoutServices())) {
      image.topicsById().values().forEach(this::addNodesWithServices);
    }
    image
        .partitions()
        .forEach(
            (id, state) -> {
              adjustCounts(id, state, ReplicaAssignment.of(state).target(), 1);
              degradedNodes.addAll(state.offline());
            });
  }

  private void addNodesWithServices(TopicImage topic) {
    List<Integer> leaders = nodes.stream().filter(it -> image.mayLead(it, topic.name())).toList();
    if (!leaders.isEmpty() && leaders.size() < nodes.size()) {
      hosts.putIfAbsent(topic.id(), leaders);
    }
  }

  private void adjustCounts(PartitionId id, PartitionState state, List<Integer> target, int delta) {
    if (!state.pinned()) {
      for (int node : target) {
        countsByNode.merge(node, delta, Integer::sum);
        countsByTopic.merge(new TopicOnNode(id.topicId(), node), delta, Integer::sum);
      }
    }
  }

  /** Updates the counts for a planned move of the partition to the target replicas. */
  void recordMove(PartitionId id, List<Integer> target) {
    PartitionState state = image.requirePartition(id);
    adjustCounts(id, state, ReplicaAssignment.of(state).target(), -1);
    adjustCounts(id, state, target, 1);
    moved.add(id);
  }

  List<Integer> nodes() {
    return nodes;
  }

  int replicaCount(int node) {
    return countsByNode.getOrDefault(node, 0);
  }

  boolean hasPlannedMove(PartitionId id) {
    return moved.contains(id);
  }

  /**
   * Returns whether a partition may move merely for balance: it is neither pinned nor moving, and
   * all of its replicas are in sync.
   */
  boolean isMovable(PartitionId id) {
    return isSettled(id)
        && image.requirePartition(id).isr().size() == image.requirePartition(id).replicas().size();
  }

  /**
   * Returns whether the partition is neither pinned nor moving, and all of its replicas are on
   * running nodes that are not being drained.
   */
  private boolean isSettled(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    return !state.pinned()
        && !hasPlannedMove(id)
        && !ReplicaAssignment.of(state).isInProgress()
        && nodes.containsAll(state.replicas());
  }

  private Stream<PartitionId> partitionsOn(int node) {
    return image.assignments().getOrDefault(node, HashTreePSet.empty()).stream();
  }

  /**
   * Returns the partitions that may move off a node whose disk is full. Such a node falls out of
   * sync, so only the other replicas must be in the ISR.
   */
  List<PartitionId> removableFrom(int node) {
    return partitionsOn(node)
        .filter(
            id -> {
              PartitionState state = image.requirePartition(id);
              return isSettled(id)
                  && state.leader() != PartitionState.NO_LEADER
                  && state.replicas().stream()
                      .allMatch(it -> it == node || state.isr().contains(it));
            })
        .toList();
  }

  boolean hasMultipleRacks() {
    return hasMultipleRacks;
  }

  long countRacks(List<Integer> nodeIds) {
    return nodeIds.stream().map(id -> image.requireBroker(id).rack()).distinct().count();
  }

  /**
   * Returns a copy of the replica list in which node {@code to} takes the position of node {@code
   * from}.
   */
  public static List<Integer> replaced(List<Integer> target, int from, int to) {
    return target.stream().map(id -> id == from ? to : id).toList();
  }

  /**
   * Returns the replica list with one node replaced, or empty if no node can take the replica. It
   * prefers a node without offline replicas, then an unused rack, then the fewest replicas.
   */
  Optional<List<Integer>> withReplacement(List<Integer> target, int from) {
    return nodes.stream()
        .filter(to -> canAcceptReplica(target, to))
        .min(
            Comparator.<Integer, Boolean>comparing(degradedNodes::contains)
                .thenComparingLong(to -> -countRacks(replaced(target, from, to)))
                .thenComparingInt(this::replicaCount))
        .map(to -> replaced(target, from, to));
  }

  /**
   * Returns the partition's replicas plus up to {@code count} new ones. It prefers nodes without
   * offline replicas, then nodes that run the state machine type, then unused racks, then the
   * fewest replicas.
   */
  List<Integer> withAddedReplicas(PartitionId id, int count) {
    List<Integer> target = new ArrayList<>(image.requirePartition(id).replicas());
    List<Integer> preferred = hostsOf(id);
    for (int left = Math.min(count, nodes.size()); left > 0; left--) {
      nodes.stream()
          .filter(to -> canAcceptReplica(target, to))
          .min(
              Comparator.<Integer, Boolean>comparing(degradedNodes::contains)
                  .thenComparing(to -> !preferred.contains(to))
                  .thenComparingLong(
                      to -> -countRacks(Stream.concat(target.stream(), Stream.of(to)).toList()))
                  .thenComparingInt(this::replicaCount))
          .ifPresent(target::add);
    }
    return List.copyOf(target);
  }

  /**
   * Returns the partitions whose state machine type runs on some node, but on no node that has a
   * replica of the partition, and those whose reassignment would leave no replica that may lead.
   */
  List<PartitionId> partitionsWithoutHost() {
    return hosts.keySet().stream()
        .flatMap(it -> image.partitionsOf(image.requireTopic(it).name()).stream())
        .filter(
            id ->
                countHosts(id, image.requirePartition(id).replicas()) == 0
                    || targetsOnlyFollowers(id))
        .toList();
  }

  private boolean targetsOnlyFollowers(PartitionId id) {
    return ReplicaAssignment.of(image.requirePartition(id)).target().stream()
        .noneMatch(node -> image.mayLead(node, image.topicNameOf(id)));
  }

  /**
   * Returns the replica list with one node replaced by a node that runs the state machine type. A
   * replica whose node is down is replaced first.
   */
  Optional<List<Integer>> withHost(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    List<Integer> target = ReplicaAssignment.of(state).target();
    Optional<Integer> leaving =
        target.stream()
            .min(
                Comparator.<Integer, Boolean>comparing(nodes::contains)
                    .thenComparingInt(it -> -replicaCount(it)));
    return leaving.flatMap(
        from ->
            hostsOf(id).stream()
                .filter(to -> canAcceptReplica(target, to))
                .min(Comparator.comparingInt(this::replicaCount))
                .map(to -> replaced(target, from, to)));
  }

  /**
   * Returns whether the move keeps at least as many replicas on nodes that run the partition's
   * state machine type.
   */
  boolean keepsHosts(PartitionId id, List<Integer> target) {
    return !hosts.containsKey(id.topicId())
        || countHosts(id, target)
            >= countHosts(id, ReplicaAssignment.of(image.requirePartition(id)).target());
  }

  /**
   * Returns the nodes that run the partition's state machine type, or all nodes if no node is
   * preferable in that respect.
   */
  private List<Integer> hostsOf(PartitionId id) {
    return hosts.getOrDefault(id.topicId(), nodes);
  }

  /** Counts how many of the given nodes run the partition's state machine type. */
  private long countHosts(PartitionId id, List<Integer> nodeIds) {
    return nodeIds.stream().filter(hostsOf(id)::contains).count();
  }

  private boolean canAcceptReplica(List<Integer> target, int node) {
    return !target.contains(node) && image.nodes().stateOf(node).disk() == NodeState.Disk.FREE;
  }

  /**
   * Returns whether moving a replica between these nodes improves the balance without using fewer
   * racks. Their replica counts must differ by at least two, or replicas would move back and forth
   * forever.
   */
  boolean improvesBalance(List<Integer> target, int from, int to) {
    return replicaCount(from) - replicaCount(to) >= 2
        && nodes.contains(to)
        && !degradedNodes.contains(to)
        && canAcceptReplica(target, to)
        && (!hasMultipleRacks || countRacks(replaced(target, from, to)) >= countRacks(target));
  }

  /**
   * Finds a move from the most loaded to the least loaded node possible, choosing the topic whose
   * replica counts differ most between the two.
   */
  Optional<Move> mostUsefulMove() {
    List<Integer> leastLoadedFirst =
        nodes.stream().sorted(Comparator.comparingInt(this::replicaCount)).toList();
    for (int i = leastLoadedFirst.size() - 1;
        i > 0 && replicaCount(leastLoadedFirst.get(i)) - replicaCount(leastLoadedFirst.get(0)) >= 2;
        i--) {
      int from = leastLoadedFirst.get(i);
      List<PartitionId> movable = partitionsOn(from).filter(this::isMovable).toList();
      for (int to : leastLoadedFirst.subList(0, i)) {
        Optional<Move> move =
            movable.stream()
                .filter(id -> improvesBalance(image.requirePartition(id).replicas(), from, to))
                .filter(
                    id -> keepsHosts(id, replaced(image.requirePartition(id).replicas(), from, to)))
                .max(
                    Comparator.comparingInt(
                        id -> topicReplicaCount(id, from) - topicReplicaCount(id, to)))
                .map(
                    id ->
                        new Move(
                            id,
                            replaced(image.requirePartition(id).replicas(), from, to),
                            ReassignmentPlan.Purpose.REPLICAS));
        if (move.isPresent()) {
          return move;
        }
      }
    }
    return Optional.empty();
  }

  private int topicReplicaCount(PartitionId id, int node) {
    return countsByTopic.getOrDefault(new TopicOnNode(id.topicId(), node), 0);
  }

  /** Estimates how many replicas must still move for an even load. The result is at least 1. */
  int estimateRemainingMoves() {
    double mean = nodes.stream().mapToInt(this::replicaCount).average().orElse(0);
    return Math.max(
        1, (int) nodes.stream().mapToDouble(it -> Math.max(0, replicaCount(it) - mean)).sum());
  }
}
