package io.tidemark.internal.controller.placement;

import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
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
  private record OfTopic(UUID topicId, int node) {}

  private final MetadataImage image;

  /** The IDs of the running nodes that have storage and are not being drained. */
  private final List<Integer> nodes;

  private final boolean hasRacks;
  private final Map<Integer, Integer> replicas = new HashMap<>();
  private final Map<OfTopic, Integer> byTopic = new HashMap<>();
  private final Set<PartitionId> moved = new HashSet<>();

  /** The nodes with offline replicas. Their disks may not work. */
  private final Set<Integer> degradedNodes = new HashSet<>();

  /**
   * By topic ID, the nodes that run the topic's state machine type. Types that run on all nodes or
   * on none have no entry.
   */
  private final Map<UUID, List<Integer>> hosts = new LinkedHashMap<>();

  NodeReplicaCounts(MetadataImage image) {
    this.image = image;
    this.nodes =
        image.activeBrokers().stream()
            .filter(RegisteredBroker::eligible)
            .map(RegisteredBroker::id)
            .toList();
    this.hasRacks = racksOf(nodes) > 1;
    for (String topic : image.hostings().keySet()) {
      List<Integer> running =
          image.hostsOf(topic).stream()
              .map(StateMachineHosts.Host::brokerId)
              .filter(nodes::contains)
              .toList();
      if (TopicName.isOfMachines(topic) && !running.isEmpty() && running.size() < nodes.size()) {
        hosts.put(image.requireTopic(topic).id(), running);
      }
    }
    image
        .partitions()
        .forEach(
            (id, state) -> {
              add(id, state, ReplicaAssignment.of(state).target(), 1);
              degradedNodes.addAll(state.offline());
            });
  }

  private void add(PartitionId id, PartitionState state, List<Integer> target, int count) {
    if (!state.pinned()) {
      for (int node : target) {
        replicas.merge(node, count, Integer::sum);
        byTopic.merge(new OfTopic(id.topicId(), node), count, Integer::sum);
      }
    }
  }

  /** Updates the counts for a planned move of the partition to the target replicas. */
  void moved(PartitionId id, List<Integer> target) {
    PartitionState state = image.requirePartition(id);
    add(id, state, ReplicaAssignment.of(state).target(), -1);
    add(id, state, target, 1);
    moved.add(id);
  }

  List<Integer> nodes() {
    return nodes;
  }

  int of(int node) {
    return replicas.getOrDefault(node, 0);
  }

  boolean isMoved(PartitionId id) {
    return moved.contains(id);
  }

  /**
   * Returns whether a partition may move merely for balance: it is neither pinned nor moving, and
   * all of its replicas are in sync.
   */
  boolean isMovable(PartitionId id) {
    return isAtRest(id)
        && image.requirePartition(id).isr().size() == image.requirePartition(id).replicas().size();
  }

  /** Returns whether the partition is neither pinned nor moving, and all of its replicas are on running nodes that are not being drained. */
  private boolean isAtRest(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    return !state.pinned()
        && !isMoved(id)
        && !ReplicaAssignment.of(state).isInProgress()
        && nodes.containsAll(state.replicas());
  }

  private Stream<PartitionId> on(int node) {
    return image.assignments().getOrDefault(node, HashTreePSet.empty()).stream();
  }

  /**
   * Returns the partitions that may move off a node whose disk is full. Such a node falls out of
   * sync, so only the other replicas must be in the ISR.
   */
  List<PartitionId> removableFrom(int node) {
    return on(node)
        .filter(
            id -> {
              PartitionState state = image.requirePartition(id);
              return isAtRest(id)
                  && state.leader() != PartitionState.NO_LEADER
                  && state.replicas().stream()
                      .allMatch(it -> it == node || state.isr().contains(it));
            })
        .toList();
  }

  boolean hasRacks() {
    return hasRacks;
  }

  long racksOf(List<Integer> nodeIds) {
    return nodeIds.stream().map(id -> image.requireBroker(id).rack()).distinct().count();
  }

  /** Returns a copy of the replica list in which node {@code to} takes the position of node {@code from}. */
  public static List<Integer> replaced(List<Integer> target, int from, int to) {
    return target.stream().map(id -> id == from ? to : id).toList();
  }

  /**
   * Returns the replica list with one node replaced, or empty if no node can take the replica. It
   * prefers a node without offline replicas, then an unused rack, then the fewest replicas.
   */
  Optional<List<Integer>> withSuccessor(List<Integer> target, int from) {
    return nodes.stream()
        .filter(to -> mayTake(target, to))
        .min(
            Comparator.<Integer, Boolean>comparing(degradedNodes::contains)
                .thenComparingLong(to -> -racksOf(replaced(target, from, to)))
                .thenComparingInt(this::of))
        .map(to -> replaced(target, from, to));
  }

  /**
   * Returns the partition's replicas plus up to {@code count} new ones. It prefers nodes without
   * offline replicas, then nodes that run the state machine type, then unused racks, then the
   * fewest replicas.
   */
  List<Integer> withMore(PartitionId id, int count) {
    List<Integer> target = new ArrayList<>(image.requirePartition(id).replicas());
    List<Integer> preferred = hostsOf(id);
    for (int left = Math.min(count, nodes.size()); left > 0; left--) {
      nodes.stream()
          .filter(to -> mayTake(target, to))
          .min(
              Comparator.<Integer, Boolean>comparing(degradedNodes::contains)
                  .thenComparing(to -> !preferred.contains(to))
                  .thenComparingLong(
                      to -> -racksOf(Stream.concat(target.stream(), Stream.of(to)).toList()))
                  .thenComparingInt(this::of))
          .ifPresent(target::add);
    }
    return List.copyOf(target);
  }

  /**
   * Returns the partitions whose state machine type runs on some node, but on no node that has a
   * replica of the partition.
   */
  List<PartitionId> withoutHost() {
    return hosts.keySet().stream()
        .flatMap(it -> image.partitionsOf(image.requireTopic(it).name()).stream())
        .filter(id -> hostsIn(id, image.requirePartition(id).replicas()) == 0)
        .toList();
  }

  /**
   * Returns the replica list with one node replaced by a node that runs the state machine type. A
   * replica whose node is down is replaced first.
   */
  Optional<List<Integer>> withHost(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    List<Integer> target = ReplicaAssignment.of(state).target();
    // Keep in-sync replicas that the running reassignment has added. Changing the target would drop
    // them at once, before their replacement is in sync.
    Optional<Integer> leaving =
        target.stream()
            .filter(it -> !(state.adding().contains(it) && state.isr().contains(it)))
            .min(
                Comparator.<Integer, Boolean>comparing(nodes::contains)
                    .thenComparingInt(it -> -of(it)));
    return leaving.flatMap(
        from ->
            hostsOf(id).stream()
                .filter(to -> mayTake(target, to))
                .min(Comparator.comparingInt(this::of))
                .map(to -> replaced(target, from, to)));
  }

  /**
   * Returns whether the move keeps at least as many replicas on nodes that run the partition's
   * state machine type.
   */
  boolean keepsHosts(PartitionId id, List<Integer> target) {
    return !hosts.containsKey(id.topicId())
        || hostsIn(id, target) >= hostsIn(id, ReplicaAssignment.of(image.requirePartition(id)).target());
  }

  /** Returns the nodes that run the partition's state machine type, or all nodes if no node is preferable in that respect. */
private List<Integer> hostsOf(PartitionId id) { return hosts.getOrDefault(id.topicId(), nodes); }

/** Counts how many of the given nodes run the partition's state machine type. */
private long hostsIn(PartitionId id, List<Integer> nodeIds) {
    return nodeIds.stream().filter(hostsOf(id)::contains).count();
  }

  private boolean mayTake(List<Integer> target, int node) {
    return !target.contains(node) && image.nodes().of(node).disk() == NodeState.Disk.FREE;
  }

  /**
   * Returns whether moving a replica between these nodes improves the balance without using fewer
   * racks. Their replica counts must differ by at least two, or replicas would move back and forth
   * forever.
   */
  boolean evensOut(List<Integer> target, int from, int to) {
    return of(from) - of(to) >= 2
        && nodes.contains(to)
        && !degradedNodes.contains(to)
        && mayTake(target, to)
        && (!hasRacks || racksOf(replaced(target, from, to)) >= racksOf(target));
  }

  /**
   * Finds a move from the most loaded to the least loaded node possible, choosing the topic whose
   * replica counts differ most between the two.
   */
  Optional<Move> mostUsefulMove() {
    List<Integer> leastLoadedFirst =
        nodes.stream().sorted(Comparator.comparingInt(this::of)).toList();
    for (int i = leastLoadedFirst.size() - 1;
        i > 0 && of(leastLoadedFirst.get(i)) - of(leastLoadedFirst.get(0)) >= 2;
        i--) {
      int from = leastLoadedFirst.get(i);
      List<PartitionId> movable = on(from).filter(this::isMovable).toList();
      for (int to : leastLoadedFirst.subList(0, i)) {
        Optional<Move> move =
            movable.stream()
                .filter(id -> evensOut(image.requirePartition(id).replicas(), from, to))
                .filter(id -> keepsHosts(id, replaced(image.requirePartition(id).replicas(), from, to)))
                .max(Comparator.comparingInt(id -> ofTopic(id, from) - ofTopic(id, to)))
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

  private int ofTopic(PartitionId id, int node) {
    return byTopic.getOrDefault(new OfTopic(id.topicId(), node), 0);
  }

  /** Estimates how many replicas must still move for an even load. The result is at least 1. */
  int surplus() {
    double mean = nodes.stream().mapToInt(this::of).average().orElse(0);
    return Math.max(1, (int) nodes.stream().mapToDouble(it -> Math.max(0, of(it) - mean)).sum());
  }
}
