package io.tidemark.internal.controller.placement;

import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Obstacle;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Purpose;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Plans the automatic partition reassignments that repair and balance the cluster. The plan depends
 * only on the metadata, so a new controller continues where the last one stopped, and every node
 * can display it.
 *
 * <p>In order of priority, it moves replicas off nodes that have been down for {@code
 * tidemark.healing.replace-down-node-after} or are being drained (emptied by an operator before
 * their removal), adds missing replicas, and gives each state machine partition a replica on a node
 * that runs the state machine's type. It then moves replicas off disks that are more than 90% full,
 * spreads replicas over racks, and evens out the numbers of replicas and leaders.
 *
 * <p>Invariants: only draining a node lowers the number of replicas, and no in-sync replica is
 * removed before all target replicas are in sync. Partitions that an operator has assigned by hand
 * are never moved merely for balance.
 */
public final class ReassignmentPlanner {
  private final MetadataImage image;
  private final NodeReplicaCounts replicaCounts;
  private final List<Move> moves = new ArrayList<>();
  private final Map<Obstacle, Integer> waiting = new EnumMap<>(Obstacle.class);

  /** The nodes from which a running reassignment is already removing a replica. */
  private final Set<Integer> nodesLosingReplicas = new HashSet<>();

  private final long downNodeCount;
  private int runningMoves;

  /**
   * The number of running reassignments that are making progress. Blocked ones do not count towards
   * the limit of concurrent moves.
   */
  private int progressingMoves;

  private ReassignmentPlanner(MetadataImage image) {
    this.image = image;
    this.replicaCounts = new NodeReplicaCounts(image);
    this.downNodeCount = image.activeBrokers().stream().filter(it -> !it.isEligible()).count();
  }

  public static ReassignmentPlan plan(MetadataImage image) {
    return new ReassignmentPlanner(image).plan();
  }

  /**
   * Returns true only if both images lead to the same plan. This is cheap, because it only compares
   * references.
   */
  @SuppressWarnings("ReferenceEquality") // Images share their unchanged parts.
  public static boolean hasSameInput(MetadataImage one, MetadataImage other) {
    return one.partitions() == other.partitions()
        && one.brokers() == other.brokers()
        && one.nodes().states() == other.nodes().states()
        && one.hostings() == other.hostings()
        && one.settings() == other.settings();
  }

  private ReassignmentPlan plan() {
    List<PartitionId> lost = new ArrayList<>();
    List<PartitionId> others = new ArrayList<>();
    List<PartitionId> lackingReplicas = new ArrayList<>();
    Map<List<Integer>, Boolean> wellPlaced = new HashMap<>();
    image
        .partitions()
        .forEach(
            (id, state) -> {
              if (state.replicas().size() < image.brokers().size()
                  && image.replicaCountOf(id).missingReplicas(state) > 0) {
                lackingReplicas.add(id);
              }
              if (!ReplicaAssignment.of(state).isInProgress()
                  && wellPlaced.computeIfAbsent(state.replicas(), this::isWellPlaced)) {
                return;
              }
              List<Integer> target = ReplicaAssignment.of(state).target();
              countRunningMove(state, target);
              if (target.stream().anyMatch(it -> image.nodes().stateOf(it).lost())) {
                lost.add(id);
              } else {
                others.add(id);
              }
            });
    lost.forEach(id -> replaceLeavingReplicas(id, Purpose.HEAL));
    others.forEach(id -> replaceLeavingReplicas(id, Purpose.DRAIN));
    lackingReplicas.forEach(this::addMissingReplicas);
    replicaCounts.partitionsWithoutHost().forEach(this::moveToHost);
    others.forEach(this::cancelIfUseless);
    replicaCounts.nodes().forEach(this::relieveIfFull);
    others.forEach(this::spreadOverRacks);
    balanceReplicas();
    if (moves.isEmpty() && progressingMoves == 0 && balanceObstacle() == null) {
      moves.addAll(
          PreferredLeaderPlanner.balance(image, replicaCounts, ReassignmentPlan.MAX_MOVES));
    }
    return new ReassignmentPlan(
        List.copyOf(moves), runningMoves, Collections.unmodifiableMap(waiting));
  }

  /**
   * Returns whether these replicas are in different racks, on nodes that are not leaving. Most
   * partitions are, and skipping them keeps planning short. That matters because the controller
   * responds to no fetch while it plans.
   */
  private boolean isWellPlaced(List<Integer> replicas) {
    return replicas.stream().allMatch(it -> image.nodes().stateOf(it).staysInCluster())
        && !sharesRack(replicas);
  }

  private boolean sharesRack(List<Integer> replicas) {
    return replicaCounts.hasMultipleRacks() && replicaCounts.countRacks(replicas) < replicas.size();
  }

  /**
   * Counts the partition's running reassignment, if it has one, as either making progress or
   * waiting for some reason.
   */
  private void countRunningMove(PartitionState state, List<Integer> target) {
    if (!ReplicaAssignment.of(state).isInProgress()) {
      return;
    }
    runningMoves++;
    nodesLosingReplicas.addAll(state.removing());
    if (state.leader() == PartitionState.NO_LEADER) {
      countWaiting(Obstacle.NO_LEADER, 1);
    } else if (state.isr().containsAll(target)) {
      countWaiting(Obstacle.LOADING, 1);
    } else if (state.adding().stream().anyMatch(id -> isFull(id) && !state.isr().contains(id))) {
      countWaiting(Obstacle.DISK_FULL, 1);
    } else if (target.stream()
        .allMatch(id -> image.requireBroker(id).isEligible() && !state.offline().contains(id))) {
      progressingMoves++;
    } else {
      countWaiting(Obstacle.NODE_DOWN, 1);
    }
  }

  /**
   * Replaces all replicas on lost or draining nodes in one move, because a reassignment completes
   * only when all of its target replicas are in sync.
   */
  private void replaceLeavingReplicas(PartitionId id, Purpose purpose) {
    PartitionState state = image.requirePartition(id);
    List<Integer> before = ReplicaAssignment.of(state).target();
    List<Integer> leaving =
        before.stream().filter(it -> !image.nodes().stateOf(it).staysInCluster()).toList();
    if (leaving.isEmpty()) {
      return;
    }
    List<Integer> target = before;
    for (int from : leaving) {
      target = replicaCounts.withReplacement(target, from).orElse(target);
    }
    boolean isDrained =
        leaving.stream().noneMatch(it -> image.nodes().stateOf(it).mode() == NodeState.Mode.ACTIVE);
    if (target.equals(before) && isDrained) {
      target = shrinkIfAllowed(id, before, leaving);
    }
    if (state.leader() == PartitionState.NO_LEADER) {
      countWaiting(Obstacle.NO_LEADER, 1);
    } else if (!isDrained && 2 * downNodeCount >= image.activeBrokers().size()) {
      // An outage this large may be a network partition, and replacing all of its replicas could
      // overload the remaining nodes.
      countWaiting(Obstacle.MANY_DOWN, 1);
    } else if (target.equals(before)) {
      countWaiting(
          before.containsAll(replicaCounts.nodes()) ? Obstacle.NO_NODE : Obstacle.NO_SPACE, 1);
    } else {
      addMoveUnlessBlocked(id, target, purpose, obstacleToCopying(id));
    }
  }

  /**
   * Drops the replicas on draining nodes if no other node could take them, but not below the
   * topic's initial replication factor. It waits until all remaining replicas are in sync.
   */
  private List<Integer> shrinkIfAllowed(
      PartitionId id, List<Integer> before, List<Integer> leaving) {
    PartitionState state = image.requirePartition(id);
    List<Integer> kept = before.stream().filter(it -> !leaving.contains(it)).toList();
    boolean mayShrink =
        kept.size() >= image.replicaCountOf(id).minReplicasAfterDrain(state)
            && state.isr().containsAll(kept)
            && image.activeBrokers().stream().allMatch(it -> kept.contains(it.id()));
    return mayShrink ? kept : before;
  }

  /**
   * Adds the replicas that a partition lacks. Its minimum ISR size rises only when the reassignment
   * completes, so writes continue meanwhile.
   */
  private void addMissingReplicas(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    if (replicaCounts.hasPlannedMove(id)
        || !state.removing().isEmpty()
        || state.replicas().containsAll(replicaCounts.nodes())) {
      return;
    }
    List<Integer> target =
        replicaCounts.withAddedReplicas(id, image.replicaCountOf(id).missingReplicas(state));
    if (state.leader() == PartitionState.NO_LEADER) {
      countWaiting(Obstacle.NO_LEADER, 1);
    } else if (target.equals(state.replicas())) {
      countWaiting(Obstacle.NO_SPACE, 1);
    } else {
      addMoveUnlessBlocked(id, target, Purpose.GROW, obstacleToCopying(id));
    }
  }

  /** Plans to move one of the partition's replicas to a node that runs its state machine type. */
  private void moveToHost(PartitionId id) {
    if (!replicaCounts.hasPlannedMove(id)
        && image.requirePartition(id).leader() != PartitionState.NO_LEADER) {
      replicaCounts
          .withHost(id)
          .ifPresentOrElse(
              target -> addMoveUnlessBlocked(id, target, Purpose.HOST, obstacleToCopying(id)),
              () -> countWaiting(Obstacle.NO_SPACE, 1));
    }
  }

  /**
   * Cancels an unfinished move if the old replica is in sync again, and keeping it gives a more
   * even load.
   */
  private void cancelIfUseless(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    if (state.pinned()
        || state.adding().size() != 1
        || state.removing().size() != 1
        || replicaCounts.hasPlannedMove(id)
        || obstacle() == Obstacle.PAUSED) {
      return;
    }
    int added = state.adding().get(0);
    int removed = state.removing().get(0);
    List<Integer> target = ReplicaAssignment.of(state).target();
    if (state.isr().contains(removed)
        && !state.isr().contains(added)
        && replicaCounts.improvesBalance(target, added, removed)
        && replicaCounts.keepsHosts(id, NodeReplicaCounts.replaced(target, added, removed))) {
      addMove(id, NodeReplicaCounts.replaced(target, added, removed), Purpose.CANCEL);
    }
  }

  /**
   * Moves a replica off the node if its disk is full. Only one moves at a time, because the planner
   * does not know how much space each replica frees.
   */
  private void relieveIfFull(int node) {
    if (!isFull(node) || withdrawMoveTo(node) || nodesLosingReplicas.contains(node)) {
      return;
    }
    for (PartitionId id : replicaCounts.removableFrom(node)) {
      Optional<List<Integer>> target =
          replicaCounts
              .withReplacement(replicasOf(id), node)
              .filter(it -> replicaCounts.keepsHosts(id, it))
              .filter(
                  it -> replicaCounts.countRacks(it) >= replicaCounts.countRacks(replicasOf(id)));
      if (target.isPresent()) {
        addMoveUnlessBlocked(id, target.get(), Purpose.DISK, obstacleToCopying(id));
        return;
      }
    }
  }

  private boolean isFull(int node) {
    return image.nodes().stateOf(node).disk() == NodeState.Disk.FULL;
  }

  /**
   * Cancels or redirects one unfinished move to a node whose disk is full, and returns whether it
   * did. Cancelling all of them at once would free so much space that the same moves would be
   * planned again.
   */
  private boolean withdrawMoveTo(int node) {
    for (PartitionId id : image.partitionsOn(node)) {
      PartitionState state = image.requirePartition(id);
      boolean isManualMove =
          state.pinned()
              && state.removing().stream()
                  .allMatch(it -> image.nodes().stateOf(it).staysInCluster());
      if (!isUnfinishedCopy(state, node) || isManualMove || replicaCounts.hasPlannedMove(id)) {
        continue;
      }
      List<Integer> before = ReplicaAssignment.of(state).target();
      Optional<List<Integer>> target =
          state.removing().stream()
              .filter(it -> !state.adding().contains(it))
              .filter(it -> image.nodes().stateOf(it).staysInCluster())
              .findFirst()
              .map(oldReplica -> NodeReplicaCounts.replaced(before, node, oldReplica))
              .or(() -> replicaCounts.withReplacement(before, node));
      if (target.isPresent() && obstacle() != Obstacle.PAUSED) {
        addMove(id, target.get(), Purpose.DISK);
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the node's replica is a new target replica that is still catching up, so that
   * withdrawing the move frees its space soon. That is never so in a leaderless partition, where
   * any replica may have the longest log.
   */
  private static boolean isUnfinishedCopy(PartitionState state, int node) {
    return state.adding().contains(node)
        && !state.removing().contains(node)
        && !state.hasAllCommittedRecords(node)
        && state.leader() != PartitionState.NO_LEADER;
  }

  private void spreadOverRacks(PartitionId id) {
    List<Integer> replicas = replicasOf(id);
    if (sharesRack(replicas) && replicaCounts.isMovable(id)) {
      replicas.stream()
          .sorted(Comparator.comparingInt(it -> -replicaCounts.replicaCount(it)))
          .flatMap(from -> replicaCounts.withReplacement(replicas, from).stream())
          .filter(target -> replicaCounts.keepsHosts(id, target))
          .filter(target -> replicaCounts.countRacks(target) > replicaCounts.countRacks(replicas))
          .findFirst()
          .ifPresent(target -> addMoveUnlessBlocked(id, target, Purpose.RACKS, balanceObstacle()));
    }
  }

  private void balanceReplicas() {
    for (Optional<Move> next = replicaCounts.mostUsefulMove();
        next.isPresent();
        next = replicaCounts.mostUsefulMove()) {
      Obstacle obstacle = balanceObstacle();
      if (obstacle != null) {
        countWaiting(obstacle, replicaCounts.estimateRemainingMoves());
        return;
      }
      addMove(next.get().partition(), next.get().target(), Purpose.REPLICAS);
    }
  }

  private List<Integer> replicasOf(PartitionId id) {
    return image.requirePartition(id).replicas();
  }

  /** Returns why no further move may start now, or null if one may. */
  private @Nullable Obstacle obstacle() {
    if (image.settings().areMovesPaused()) {
      return Obstacle.PAUSED;
    }
    return progressingMoves + moves.size() >= ReassignmentPlan.MAX_MOVES ? Obstacle.LIMIT : null;
  }

  /**
   * Returns why the partition may not get a new replica now, or null if it may. A provisional
   * leader was elected while an eligible replica was missing, so its log may be short. A copy that
   * joined the ISR would make its election final, and the missing replica's intact log would be
   * lost. Only an operator may give that log up, by draining its node.
   */
  private @Nullable Obstacle obstacleToCopying(PartitionId id) {
    PartitionState state = image.requirePartition(id);
    boolean awaitsComparison =
        state.provisional()
            && state.elr().stream()
                .anyMatch(it -> image.nodes().stateOf(it).mode() == NodeState.Mode.ACTIVE);
    return awaitsComparison ? Obstacle.PROVISIONAL_LEADER : obstacle();
  }

  /**
   * Returns why balancing must wait, or null. It waits while a node is temporarily down, because
   * the moves would have to be undone when that node returns.
   */
  private @Nullable Obstacle balanceObstacle() {
    boolean isAnyTemporarilyDown =
        downNodeCount > 0
            && image.activeBrokers().stream()
                .anyMatch(it -> !it.isEligible() && !image.nodes().stateOf(it.id()).lost());
    return isAnyTemporarilyDown ? Obstacle.NODE_DOWN : obstacle();
  }

  /** Adds the move to the plan if there is no obstacle, and otherwise counts it as waiting. */
  private void addMoveUnlessBlocked(
      PartitionId id, List<Integer> target, Purpose purpose, @Nullable Obstacle obstacle) {
    if (obstacle == null) {
      addMove(id, target, purpose);
    } else {
      countWaiting(obstacle, 1);
    }
  }

  private void addMove(PartitionId id, List<Integer> target, Purpose purpose) {
    moves.add(new Move(id, target, purpose));
    replicaCounts.recordMove(id, target);
  }

  private void countWaiting(Obstacle obstacle, int count) {
    waiting.merge(obstacle, count, Integer::sum);
  }
}
