package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.management.internal.status.ClusterHealth;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * Reports in the cluster's status which partition reassignments are running or waiting, and how far
 * the draining of a node (moving all its replicas elsewhere) has progressed.
 *
 * <p>The metadata does not say why a reassignment has not started. To find out, this class runs the
 * controller's planning algorithm on the local copy of the metadata, without carrying out the plan.
 */
final class ReassignmentDiagnosis {
  private ReassignmentDiagnosis() {}

  static List<Problem> findProblems(ClusterView view) {
    List<Problem> problems = new ArrayList<>();
    view.image()
        .nodes()
        .states()
        .forEach(
            (nodeId, node) -> {
              if (node.mode() == NodeState.Mode.DRAINING) {
                problems.add(describeDrain(nodeId, view));
              }
            });
    ReassignmentPlan plan = ReassignmentPlanner.plan(view.image());
    if (plan.running() > 0) {
      problems.add(
          Kind.REASSIGNMENT_IN_PROGRESS.of(
              "Moving %s. The new replicas still lack %s.",
              QuantityFormatter.count(plan.running(), "partition"),
              QuantityFormatter.count(recordsToCopy(view), "record")));
    }
    plan.waiting()
        .forEach(
            (obstacle, count) ->
                problems.add(
                    Kind.REASSIGNMENT_WAITING.of(
                        "%s, because %s.", formatWaitingMoves(count), obstacle.text())));
    if (plan.running() == 0
        && !plan.moves().isEmpty()
        && !plan.moves().get(0).purpose().isUrgent()) {
      problems.add(
          Kind.REASSIGNMENT_WAITING.of(
              "%s until the same nodes have run for tidemark.healing.rebalance-delay.",
              formatWaitingMoves(plan.moves().size())));
    }
    return problems;
  }

  /** Formats a number of waiting reassignments, such as "3 moves wait". */
  private static String formatWaitingMoves(int moves) {
    return QuantityFormatter.count(moves, "move") + (moves == 1 ? " waits" : " wait");
  }

  /**
   * Describes how far a node's drain has progressed, and warns if the drained node is still
   * running.
   */
  private static Problem describeDrain(int nodeId, ClusterView view) {
    long replicas = ClusterHealth.countReplicasOn(nodeId, view.image());
    if (view.mayStop(nodeId)) {
      // A pod that returns after scaling down is ready and looks healthy, but stays empty.
      RegisteredBroker broker = view.image().brokers().get(nodeId);
      if (broker != null && view.stateOf(broker) == ClusterView.State.UP) {
        return Kind.DRAINED_NODE_RUNS.of(
            "Node %s is drained, but still runs: it gets no replicas and no vote.", nodeId);
      }
      return Kind.DRAINING.of("Node %s is drained: it has no replicas and no vote.", nodeId);
    }
    if (replicas > 0) {
      return Kind.DRAINING.of(
          "Node %s is draining, and still has %s.",
          nodeId, QuantityFormatter.count(replicas, "replica"));
    }
    return Kind.DRAINING.of(
        "Node %s is draining, and has only its vote left. If all other nodes vote already, add a node or remove this voter.",
        nodeId);
  }

  /** Returns the total lag of the replicas that reassignments are adding. */
  private static long recordsToCopy(ClusterView view) {
    return view.image().partitions().entrySet().stream()
        .flatMap(
            partition ->
                partition.getValue().adding().stream()
                    .map(node -> Math.max(0, view.lag(partition.getKey(), node))))
        .reduce(0L, Long::sum);
  }
}
